/** Takes the location of a statement from its sqlcommenter comment. */
import { unescape } from 'node:querystring';
import type { ScheduleStep } from '../../chaos/model/app-report.ts';
import type { CodeFrame } from '../../chaos/model/violation.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { anyPointOf, type Exchange } from '../traffic/trace.ts';
import { SourceTree } from './source-tree.ts';

const maxCommentChars = 4096;
const tag = String.raw`([\w%.-]+)='((?:[^'\\]|\\.)*)'`;
const tagList = new RegExp(String.raw`^\s*${tag}(?:\s*,\s*${tag})*\s*$`);
const sourceFile = /^(?:file:\/\/)?([\w@./ ()[\]-]{1,300}\.[a-z]{1,6})(?::(\d{1,7})(?::.*)?)?$/;
const identifier = /^[A-Za-z_][\w.:#/\\$-]{0,99}$/;
/** Without a placeholder, a route may be the path of the request, which has values. */
const routePattern = /^(?=.*(?:\/:\w|[{<]\w))[\w /:{}<>.*^$-]{1,100}$/;

/** Sets `frames` of the marked steps whose statements have a sqlcommenter comment. */
export function withCommentFrames(
  steps: readonly ScheduleStep[],
  exchanges: readonly Exchange[],
  { file, redact }: Pick<Testbed, 'file' | 'redact'>,
): readonly ScheduleStep[] {
  return steps.map((step) => {
    if (step.point === undefined) return step;
    const [exchange, rerun] = exchanges.filter(
      (one) => one.actor === step.instance && anyPointOf(one).id === step.point,
    );
    const statements = rerun === undefined ? (exchange?.request.statements ?? []) : [];
    const frame = statements
      .map((sql) => commentFrame(sql, new SourceTree(file.folder), redact))
      .findLast((one) => one !== undefined);
    return frame === undefined ? step : { ...step, frames: [frame] };
  });
}

/** Uses only the tags that name code, and none that contains a secret. */
export function commentFrame(
  sql: string,
  project: SourceTree,
  redact: (text: string) => string,
): CodeFrame | undefined {
  const tags = tagsOf(sql);
  const valueOf = (shape: RegExp, ...keys: readonly string[]): string | undefined =>
    keys
      .flatMap((key) => tags.get(key) ?? [])
      .find((value) => shape.test(value) && redact(value) === value);
  const [, path, line = valueOf(/^\d{1,7}$/, 'line')] =
    sourceFile.exec(valueOf(sourceFile, 'file', 'source_location') ?? '') ?? [];
  const handler = [
    valueOf(identifier, 'controller', 'job'),
    valueOf(identifier, 'action', 'func_name', 'function'),
  ];
  const name = handler.filter(Boolean).join('.') || valueOf(routePattern, 'route');
  if (path === undefined) return name === undefined ? undefined : { function: name };
  return { ...project.placeOf(path), line: Number(line) || undefined, function: name };
}

/** A comment at either end of a statement cannot be inside a string. */
function tagsOf(sql: string): ReadonlyMap<string, string> {
  const end = sql.slice(-maxCommentChars);
  const comments = [
    /^\s*\/\*(.*?)\*\//.exec(sql.slice(0, maxCommentChars)),
    /^\/\*(.*)\*\/[\s;]*$/.exec(end.slice(end.lastIndexOf('/*'))),
  ].flatMap((match) => match?.[1] ?? []);
  return new Map(
    comments
      .filter((comment) => tagList.test(comment))
      .flatMap((comment) => [...comment.matchAll(new RegExp(tag, 'g'))])
      // The Python library doubles each percent sign.
      .map(([, key = '', value = '']) => [key, unescape(value.replaceAll('%%', '%'))]),
  );
}
