/** Takes fixed ports out of the user's commands, and suggests the steps of a project. */
import { databaseOnPort } from '../../base/domain/database-addresses.ts';
import type { Project } from './project.ts';

/** Keeps the `${NAME}` of a shell from being read as a template. */
export function literal(text: string): string {
  return text.replaceAll(/\$\{(?!(?:port|instance|task)\}|\w+\.[\w.]+\})/g, '$$$${');
}

/** Two instances cannot share a port, so each gets its own. */
export function withOwnPort(words: readonly string[]): readonly string[] {
  const port = String.raw`(\d{2,5}|\$?PORT\b|\$\$\{PORT\})(?=["'\s\0]|$)`;
  const flags = String.raw`(?:--port|-p|--http-port|(?:--|-D)server\.port|runserver|\bPORT)[=\s\0]`;
  const hosts = String.raw`(?:^|[=\s\0"'])(?:(?:tcp:\/\/)?(?:127\.0\.0\.1|0\.0\.0\.0|localhost|0|\[::\]))?:`;
  const line = words
    .map(literal)
    .join('\0')
    .replaceAll(
      new RegExp(`(${flags}|${hosts})${port}`, 'g'),
      (whole, prefix: string, given: string) =>
        databaseOnPort(Number(given)) === undefined ? `${prefix}\${port}` : whole,
    );
  // Django's server reads no PORT, and its reloader would start the program twice.
  const missing = [
    ...(line.includes('${port}') ? [] : ['127.0.0.1:${port}']),
    ...(line.includes('--noreload') ? [] : ['--noreload']),
  ];
  const separator = words.length === 1 ? ' ' : '\0';
  return line.replace(/\brunserver\b/, (word) => [word, ...missing].join(separator)).split('\0');
}

/** The migrate and seed steps that the project seems to have, in the order in which they run. */
export function suggestedSteps({ paths, scripts }: Project, program: readonly string[]): string[] {
  const has = (pattern: RegExp): string[] => paths.filter((path) => pattern.test(path)).sort();
  const run = (pattern: RegExp): string[] =>
    Object.keys(scripts)
      .filter((name) => pattern.test(name))
      .map((name) => `npm run ${name}`);
  const bin = /^(\S*\/)?(?:python[\d.]*|gunicorn|uvicorn|celery|daphne)(?:\s|$)/.exec(
    program[0] ?? '',
  )?.[1];
  const python = `${bin ?? ''}python3`;
  const django = has(/^manage\.py$/).map((path) => `${python} ${path}`);
  return [
    ...run(/^(?:db:)?migrat(?:e|ion)(?::(?:up|latest|run|deploy))?$/).slice(0, 1),
    ...django.map((manage) => `${manage} migrate`),
    ...has(/^alembic\.ini$/).map(() => `${python} -m alembic upgrade head`),
    ...has(/^bin\/rails$/).map((rails) => `${rails} db:schema:load db:seed`),
    ...has(/^(?:[\w-]+\/)?(?:schema|structure|init|setup|dump)\.sql$/),
    ...run(/^(?:db:)?seed(?::run)?$/).slice(0, 1),
    ...django.flatMap((manage) => [
      ...has(/management\/commands\/\w*seed\w*\.py$/).map(
        (path) => `${manage} ${path.replace(/.*\/|\.py$/g, '')}`,
      ),
      ...has(/(?:^|\/)fixtures\/[\w-]+\.(?:json|ya?ml)$/).map(
        (path) => `${manage} loaddata ${path}`,
      ),
    ]),
    ...has(/^(?:[\w-]+\/)?seeds?\.py$/).map((path) => `${python} ${path}`),
    ...has(/^(?:[\w-]+\/)?(?:seeds?|data|fixtures?)\.sql$/),
  ];
}
