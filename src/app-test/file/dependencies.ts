/** The entries under `dependencies`: their shape, their templates and their problems. */
import { z } from 'zod';
import { lockChannel } from '../../domain/run/app-report.ts';
import type { FileProblem } from '../../platform/files/yaml-source.ts';
import { type AppSystems, systemsFor } from '../servers/services.ts';
import { body, headers, status, text } from './shapes.ts';
import { addressesOf, templateProblems } from './template-problems.ts';
import { environmentVariables, expand, variablesIn, type Variables } from './templates.ts';

export const dependency = z.strictObject({
  type: z.string(),
  url: text
    .optional()
    .describe('Your own server; requires --allow-writes. By default, a temporary one is started.'),
  respond: z
    .strictObject({ status, headers, body: body.optional() })
    .optional()
    .describe('The response of an HTTP stub.'),
  optional: z.boolean().optional().describe('The program need not send it any request.'),
});
export type Dependency = z.infer<typeof dependency>;

export function dependencyTypes(systems: AppSystems): string[] {
  return [...systemsFor(systems, 'sql'), 'http', ...systemsFor(systems, 'dependency')];
}

/** The template variables that these dependencies provide, apart from the login of a database. */
export function dependencyVariables(
  dependencies: Readonly<Record<string, Dependency>>,
): readonly string[] {
  return addressesOf([lockChannel, ...Object.keys(dependencies)]);
}

export function* dependencyProblems(
  name: string,
  { type, url, respond }: Dependency,
  env: Variables,
  urlPattern = /^https?:\/\//i,
): Iterable<FileProblem> {
  const path = ['dependencies', name];
  if (!/^(?!(?:lock|env)$)[a-z][\w-]{0,30}$/i.test(name)) {
    yield {
      path,
      atKey: true,
      message: `"${name}" is not a valid dependency name`,
      hint: 'use letters, digits, "-" and "_"; "lock" and "env" are reserved',
    };
  }
  if (respond !== undefined && (type !== 'http' || url !== undefined)) {
    yield {
      path: [...path, 'respond'],
      atKey: true,
      message: '"respond" configures an HTTP stub, so it requires "type: http" and no url',
      hint: 'remove "respond"',
    };
  }
  if (url === undefined) return;
  yield* templateProblems(url, [...path, 'url'], addressesOf([lockChannel]), env);
  const variables = environmentVariables(env);
  if (variablesIn(url).some((variable) => variables[variable] === undefined)) return;
  const expanded = expand(url, variables).trim();
  if (!urlPattern.test(expanded) || !URL.canParse(expanded)) {
    yield {
      path: [...path, 'url'],
      message: `the url of "${name}" is not a valid ${type} URL`,
      hint: `write ${type}://HOST:PORT, and percent-encode special characters in a password`,
    };
  }
}
