/** `${NAME.url}` and the other templates of an application file. `$${` is a literal `${`. */
import { displayEndpoint, type Target } from '../../base/domain/target.ts';
import { lockChannel } from '../../chaos/model/app-report.ts';
import type { Endpoints } from '../../chaos/proxy/proxy-group.ts';
import { topologyOfConnection, type Service } from '../../chaos/services/services.ts';
import type { CommandLine } from './shapes.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

const template = /\$(\$?)\{\s*([^}]*?)\s*\}/g;
export const addressFields = ['url', 'hosts', 'host', 'port'] as const;
export const primaryVariable = 'lock.primary';
const targetParts = ['lock.user', 'lock.password', 'lock.path'] as const;
export const lockTemplates = [...targetParts, 'lock.hostList', primaryVariable] as const;

export function templatesIn(text: string): readonly { name: string; offset: number }[] {
  return [...text.matchAll(template)].flatMap(({ 1: escape, 2: name = '', index }) =>
    escape === '' ? [{ name, offset: index }] : [],
  );
}

export function variablesIn(text: string): readonly string[] {
  return templatesIn(text).map(({ name }) => name);
}

/** The variables in all the strings of a value. */
export function variablesUnder(value: unknown): readonly string[] {
  if (typeof value === 'string') return variablesIn(value);
  return Object.values(value ?? {}).flatMap(variablesUnder);
}

export function isNamedPort(variable: string): boolean {
  return /^port\.[\w-]+$/.test(variable);
}

export function replaceTemplates(
  text: string,
  valueOf: (name: string, offset: number) => string,
): string {
  return text.replace(template, (whole, escape: string, name: string, offset: number) =>
    escape === '' ? valueOf(name, offset) : whole.slice(1),
  );
}

export function expand(text: string, variables: Variables): string {
  return replaceTemplates(text, (name) => variables[name] ?? '');
}

export function expandValues(
  map: Readonly<Record<string, string>>,
  variables: Variables,
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(map).map(([key, value]) => [key, expand(value, variables)]),
  );
}

/** A shell line receives values as positional parameters, so the shell never executes them. */
export function expandCommand(command: CommandLine, variables: Variables): [string, ...string[]] {
  if (typeof command !== 'string') {
    const [file = '', ...args] = command.map((word) => expand(word, variables));
    return [file, ...args];
  }
  const values: string[] = [];
  const line = replaceTemplates(command, (name, offset) => {
    const quote = openQuote(command.slice(0, offset));
    return `${quote}"\${${values.push(variables[name] ?? '')}}"${quote}`;
  });
  return ['/bin/sh', '-c', line, 'sh', ...values];
}

/** The quotation mark that is still open at the end of this shell text, if any. */
function openQuote(text: string): string {
  return text.replace(/^(?:\\.|'[^']*'|"(?:\\.|[^"\\])*"|[^'"\\])*/s, '').slice(0, 1);
}

/** The parts of the target URL that some client libraries take as separate options. */
export function lockVariables({
  username,
  password,
  path,
}: Target): Record<(typeof targetParts)[number], string | undefined> {
  return { 'lock.user': username, 'lock.password': password?.reveal(), 'lock.path': path };
}

/** @param proxies undefined for the service's direct addresses */
export function addressVariables(name: string, service: Service, proxies?: Endpoints): Variables {
  const endpoints = proxies ?? topologyOfConnection(service).seeds;
  const [endpoint] = endpoints;
  const login = Object.entries(service.sql?.login(proxies?.[0]) ?? {});
  return {
    ...Object.fromEntries(login.map(([field, value]) => [`${name}.${field}`, value])),
    [`${name}.url`]: service.url(...(proxies ?? [])),
    [`${name}.hosts`]: endpoints.map(displayEndpoint).join(','),
    ...(name === lockChannel && {
      'lock.hostList': JSON.stringify(endpoints.map(displayEndpoint)),
      [primaryVariable]: displayEndpoint(endpoint),
    }),
    [`${name}.host`]: endpoint.host,
    [`${name}.port`]: String(endpoint.port),
  };
}

export function environmentVariables(env: Variables): Variables {
  return Object.fromEntries(Object.entries(env).map(([name, value]) => [`env.${name}`, value]));
}
