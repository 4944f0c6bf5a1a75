/** What detection knows about a program before it has run it. */
import { readFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { isSecretName } from '../../../base/domain/secret-values.ts';
import type { Io } from '../../../cli/io.ts';
import { findAddresses } from '../../detect/addresses.ts';
import { isNeededInIsolation, usualAddresses } from '../../detect/attempts.ts';
import { withOwnPort } from '../../detect/commands.ts';
import { firstServers } from '../../detect/detect.ts';
import { namedOperations, type AppFileDraft } from '../../detect/draft.ts';
import { envFileEntry } from '../../detect/env-file.ts';
import { likelyInputs } from '../../detect/inputs.ts';
import type { Project } from '../../detect/project.ts';
import { databases } from '../../detect/server-traits.ts';
import { usesScheduler } from '../../detect/timer.ts';
import { isSqlFile } from '../../file/spellings.ts';
import type { DetectInput } from './detect-input.ts';
import { commandLineOf, nameOf } from './init.ts';
import type { InitOptions } from './options.ts';

const sampledScriptBytes = 64 * 1024;
/** A longer `--deadline` replaces it. */
const minStartWaitMs = 3 * 60_000;

export function firstDraft(
  words: readonly string[],
  input: DetectInput,
  project: Project,
  { file, deadline = 0, allowAddress, isolation }: InitOptions,
  io: Io,
): AppFileDraft {
  const commands = [words.join(' '), ...input.steps.filter((step) => !isSqlFile(step))];
  const scripts = input.steps
    .filter(isSqlFile)
    .map((path) => readFileSync(path).toString('latin1', 0, sampledScriptBytes));
  const { candidates, ...addresses } = findAddresses(
    project,
    io.env,
    commands.join('\n'),
    scripts.join('\n'),
  );
  const fromFile = (path: string): string => relative(dirname(resolve(file)), resolve(path));
  const { steps, enqueue } = splitEnqueue(input.steps);
  const needsDatabase =
    input.steps.some(isSqlFile) && !candidates.some((one) => databases.includes(one));
  const sql = addresses.addresses.find(({ server }) => databases.includes(server))?.server ?? [];
  return {
    ...addresses,
    addresses: addresses.addresses.filter((one) => !isolation || isNeededInIsolation(one)),
    likelyPort: input.port,
    at: new Map(),
    refused: [],
    watched: usualAddresses,
    ...firstServers(needsDatabase ? candidates.concat(sql) : candidates),
    name: nameOf(process.cwd()),
    command: commandLineOf(withOwnPort(words)),
    cwd: fromFile('.'),
    envFile: envFileEntry(project, process.cwd(), fromFile),
    defaults: {
      ...defaultsOf(project, io),
      // Spring Boot would prefer the servers in the Compose file to all settings.
      ...([...project.texts.values()].some((text) =>
        text.includes('spring-boot-docker-compose'),
      ) && { SPRING_DOCKER_COMPOSE_ENABLED: 'false' }),
      // Flyway refuses a schema in which its migrations were run without it.
      ...(input.steps.some((step) => /\/migration\/V\d/.test(step)) && {
        SPRING_FLYWAY_ENABLED: 'false',
      }),
    },
    allowAddresses: allowAddress,
    steps: steps.map((step) => (isSqlFile(step) ? fromFile(step) : step)),
    enqueue,
    prepareInputs: likelyInputs(project, input.steps)?.map(fromFile),
    vars: {},
    before: [],
    operations: namedOperations(input.triggers.map((step) => [step])),
    mode:
      input.triggers.length === 0 && (input.recorded ?? enqueue) === undefined ? 'job' : 'service',
    usesScheduler: usesScheduler(project),
    timeout: `${Math.ceil(Math.max(deadline, minStartWaitMs) / 1000)}s`,
    atMostOnce: [],
    idle: [],
    final: false,
  };
}

/** A last step with `${task}` is the enqueue command. */
function splitEnqueue(steps: readonly string[]): { steps: readonly string[]; enqueue?: string } {
  const last = steps.at(-1) ?? '';
  return last.includes('${task}') ? { steps: steps.slice(0, -1), enqueue: last } : { steps };
}

/** The settings that the program reads and only the Compose file provides, and Django's host check. */
function defaultsOf({ settings, envFile }: Project, { env }: Io): AppFileDraft['defaults'] {
  const isOnlyInCompose = (name: string): boolean =>
    env[name] === undefined &&
    settings.some((one) => one.name === name && one.kind === 'code' && one.value === '') &&
    !settings.some((one) => one.name === name && one.source === envFile);
  return Object.fromEntries(
    settings.flatMap(({ name, value, kind }) => {
      if (name.endsWith('ALLOWED_HOSTS')) return [[name, '127.0.0.1']];
      const isPlain = /^[\w.-]+$/.test(value) && !isSecretName(name);
      return kind === 'compose' && isPlain && isOnlyInCompose(name) ? [[name, value]] : [];
    }),
  );
}
