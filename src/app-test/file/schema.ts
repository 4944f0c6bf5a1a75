/** The shape of an application file. Its descriptions become the JSON Schema for editors. */
import { action, actions, callerKeys, vars } from './actions.ts';
import { dependency, dependencyTypes } from './dependencies.ts';
import { httpInvariantKeys } from './http-invariant.ts';
import { atShape } from './fixed-addresses.ts';
import { command, identifier, name, oneOf, oneOrMore, scalar, text } from './shapes.ts';
import { tolerateShape } from './tolerate.ts';
import type { SerialRule } from '../record/result.ts';
import { isIP } from 'node:net';
import { z } from 'zod';
import { allFaults } from '../../chaos/model/app-faults.ts';
import { jsonSchemaOf, subschemaOf } from '../../base/platform/files/json-schema.ts';
import { addressesShape, durationShape, waitShape } from '../../base/platform/files/shapes.ts';
import type { AppSystems } from '../../chaos/services/services.ts';
import { appFaultNames, defaultAppFaults } from '../../chaos/fault-table/table.ts';

const container = z.strictObject({
  pause: command.describe('Freezes the container, such as: docker pause ${container}'),
  resume: command.describe('Unfreezes it, such as: docker unpause ${container}'),
  stop: command.describe(
    'Kills it, even if it is paused or gone, such as: docker rm -f ${container}',
  ),
  proxyAddress: text
    .refine(
      (address) => isIP(address) !== 0 && !/^[0.:]+$/.test(address),
      'write the IP address of one interface of this machine, such as 172.17.0.1',
    )
    .default('127.0.0.1')
    .describe('The address on which the proxies listen.'),
  proxyHost: z
    .string()
    .regex(/^[\w.-]+$/, 'write a host without a port, such as host.docker.internal')
    .optional()
    .describe('The host by which the container reaches proxyAddress, if it differs.'),
});
export type ContainerSpec = z.infer<typeof container>;

const renderedFile = oneOf(
  z.strictObject(
    {
      template: text.optional().describe('A text file, relative to this file.'),
      content: z.string().optional().describe('The text of the file.'),
    },
    'write { template: PATH } or { content: TEXT }',
  ),
  'template',
  'content',
);

const on = text.describe('The name of a dependency, or "lock" for the database of a lease table.');
const sqlSource = {
  on,
  file: text.optional().describe('An SQL file, relative to this file.'),
  query: text.optional().describe('SQL text.'),
};
const when = z
  .array(z.enum(['before', 'during', 'after']))
  .min(1, { abort: true })
  .refine((times) => times.some((time) => time !== 'before'), {
    error:
      'the invariant would be checked only before the program starts, so it could not detect a bug',
    params: { hint: 'add "after" to "when"' },
  })
  .default(['after']);

const sqlInvariant = z.strictObject({
  name,
  when,
  ...sqlSource,
  rows: z.int().nonnegative().optional().describe('The number of rows that the query must return.'),
  value: scalar.nullable().optional().describe('The required first column of the first row.'),
});

/** A context can define more faults, so `validate` checks the names. Editors offer the examples. */
const faultChoice = z.string().meta({ examples: [...appFaultNames, allFaults] });

const invariant = z.strictObject({
  sql: oneOf(oneOf(sqlInvariant, 'file', 'query'), 'rows', 'value').optional(),
  command: z
    .strictObject({
      name,
      when,
      run: command,
      exit: z.int().min(0).max(255).default(0),
      value: scalar
        .optional()
        .describe('The required standard output, without leading and trailing whitespace.'),
    })
    .optional(),
  http: oneOf(z.strictObject({ name, when, ...httpInvariantKeys }), 'request', 'url').optional(),
  'at-most-once': z
    .strictObject({
      name,
      on,
      request: z
        .string()
        .regex(
          /^[A-Za-z]+ +\/[^\s?]*$/,
          'write a method and a path without a query, such as POST /send',
        )
        .optional()
        .describe('Required for an HTTP dependency. For SMTP, every message counts.'),
      idempotencyHeader: text
        .optional()
        .describe('Identical requests with the same value in this header count once.'),
    })
    .optional(),
  serial: z
    .strictObject({
      name,
      ignore: z
        .array(text)
        .default([])
        .describe(
          'Tables, columns (TABLE.COLUMN), Redis keys, HTTP paths, response, response.FIELD or after.FIELD. Globs are allowed. "*" switches serial off.',
        ),
      bodies: z
        .boolean()
        .optional()
        .describe(
          'A different body of an operation that writes is a violation, and not only a warning.',
        ),
      cooldowns: z
        .array(text)
        .optional()
        .describe('Redis keys after whose expiry the work may happen again. Globs are allowed.'),
      under: z
        .array(faultChoice)
        .min(1)
        .default([allFaults])
        .describe('The faults under which it is checked, or "all".'),
    })
    .optional()
    .describe(
      'Concurrent runs must leave the same data, and tell their callers the same, as runs one after the other.',
    ),
  'no-errors': z
    .strictObject({ name })
    .optional()
    .describe(
      'Concurrent runs must not end with a 500, a crash or a failing exit code that serial runs lack.',
    ),
});
export type Invariant = z.infer<typeof invariant>;

const setupStep = z.strictObject({
  timeout: waitShape.optional().describe('The longest time for this step.'),
  start: z
    .literal('app')
    .optional()
    .describe('Runs a service until it is ready, so that it creates its tables.'),
  sql: oneOf(z.strictObject(sqlSource), 'file', 'query').optional(),
  command: z
    .union(
      [command, z.strictObject({ run: command }).transform(({ run }) => run)],
      'write a list, such as [./reset.sh], or a shell command',
    )
    .optional(),
});

const steps = z.array(oneOf(setupStep, 'sql', 'command', 'start')).default([]);

const baseShape = z.strictObject({
  version: z.literal([1, '1']),
  name,
  app: z.strictObject({
    command,
    mode: z
      .enum(['job', 'service'])
      .default('job')
      .describe('A job exits. A service runs until it is stopped.'),
    env: z.record(text, scalar).default({}).describe('Added to the inherited environment.'),
    env_file: z
      .array(
        z.union([
          text,
          z.strictObject({
            path: text,
            fallback: text.optional().describe('The file to read if "path" does not exist.'),
            required: z.boolean().optional().describe('With false, a missing file is skipped.'),
          }),
        ]),
      )
      .optional()
      .describe('Files such as .env. They provide the variables that are not set otherwise.'),
    dotenvOverrides: z.literal(false).optional().describe('Has no effect.'),
    port: z
      .int()
      .min(1)
      .max(65_535)
      .optional()
      .describe('The fixed port on which each instance listens. It is the value of ${port}.'),
    cwd: text.optional().describe('The working directory of every command, relative to this file.'),
    files: z
      .record(text, renderedFile)
      .optional()
      .describe('Files whose templates are expanded for each instance. Pass one as ${files.NAME}.'),
    fileOwner: scalar
      .optional()
      .describe('The user who owns the files and ${dir}, if the program changes its user.'),
    b: z
      .strictObject({
        command: command.optional(),
        env: z.record(text, scalar).default({}),
        trigger: actions.optional(),
        vars: vars.optional().describe('Makes a second caller, with these changes to app.vars.'),
      })
      .optional()
      .describe('Another command, trigger or caller, or additions to env, for instance B.'),
    container: container.optional().describe('Commands that control a program in a container.'),
    ready: action.optional().describe('Succeeds once a service can be triggered.'),
    ...callerKeys,
    enqueue: command
      .optional()
      .describe(
        'Enqueues one task for a worker. It runs for each instance, with ${task} as 1 or 2.',
      ),
    unit: z
      .enum(['tick', 'task', 'term'])
      .optional()
      .describe('The unit of work of a service without a trigger. By default, the test finds it.'),
    period: waitShape.optional().describe('For a tick or a term: the period of the rarest job.'),
    replicas: z
      .literal([1, 2], 'write 1 for a service that runs as one process, or remove the key')
      .default(2)
      .describe('With 1, both operations go to one process.'),
    companions: z
      .record(identifier, command)
      .optional()
      .describe('Further processes of each instance, such as a queue worker.'),
    reuse: z
      .boolean()
      .default(true)
      .describe('Keep the processes of a service running between trials.'),
    tuneJvm: z
      .boolean()
      .optional()
      .describe('With false, fencepost adds no options to a java command to shorten its start.'),
    rounds: z
      .int()
      .min(1)
      .max(100)
      .default(1)
      .describe(
        'How many times a service without a trigger must acquire and release the lock before it is stopped.',
      ),
    timeout: waitShape
      .prefault('30s')
      .describe('The longest wait for the program to start and do its work.'),
    maxPause: waitShape
      .optional()
      .describe(
        'How long a real pause of A lasts. Default: until its lease, and all else that it wrote with a TTL under 2m, has ended.',
      ),
    takeover: waitShape
      .optional()
      .describe(
        'The longest wait for B to recover the work of A. Default: 3m for a service without a trigger.',
      ),
  }),
  lock: z
    .strictObject({
      system: text
        .optional()
        .describe(
          'redis, redis-sentinel, redis-cluster, redlock, etcd, zookeeper, postgres or mysql.',
        ),
      at: atShape,
      members: z.int().min(1).optional().describe('The number of servers that --lab starts.'),
      name: oneOrMore(text, 'write a name, a glob, or a list of them')
        .optional()
        .describe('The names or globs of the locks under test. By default, the test finds them.'),
      lease: waitShape
        .optional()
        .describe(
          'The lease, if the clients keep its end in the record, and the TTL is longer or absent.',
        ),
      maxLease: durationShape.optional().describe('A longer lease violates lock-expires.'),
      mustRenew: z
        .boolean()
        .optional()
        .describe(
          'A lease that ends while its holder runs violates lock-renewed. The fault slow-holder checks that.',
        ),
      releaseWithin: durationShape
        .optional()
        .describe(
          'A lock that an error leaves behind for longer violates lock-released. Default: maxLease.',
        ),
      waitTimeout: waitShape
        .optional()
        .describe('How long the program waits for a busy lock. The fault waiter checks that.'),
      convention: z
        .record(text, z.unknown())
        .optional()
        .describe('Your own lease table, as an entry of a conventions file.'),
    })
    .default({}),
  faults: oneOrMore(faultChoice, `write a list of: ${[...appFaultNames, allFaults].join(', ')}`)
    .optional()
    .describe(
      `The faults to inject, or "all". Default: ${defaultAppFaults.join(', ')}. --fault overrides it.`,
    ),
  tolerate: tolerateShape,
  dependencies: z.record(text, dependency).default({}),
  allowAddresses: addressesShape
    .default([])
    .describe(
      'Servers that the program and the steps may use without a proxy, as HOST:PORT, HOST:* or the path of a socket. No database.',
    ),
  refuseAddresses: addressesShape
    .optional()
    .describe('Addresses that the program may try. They refuse it, and the test goes on.'),
  prepare: steps.describe(
    'Runs once. Every trial starts from a snapshot of the temporary servers.',
  ),
  prepareInputs: z
    .array(text)
    .min(1)
    .optional()
    .describe(
      'The files, folders or globs that "prepare" depends on. Its data is reused until one changes.',
    ),
  setup: steps.describe('Runs before every trial.'),
  invariants: z
    .array(oneOf(invariant, 'sql', 'command', 'http', 'at-most-once', 'serial', 'no-errors'))
    .default([]),
});
export type AppSpec = z.infer<typeof baseShape>;

export function appShape(systems: AppSystems): z.ZodType<AppSpec> {
  const type = z.enum(dependencyTypes(systems));
  return baseShape.extend({
    dependencies: z.record(text, dependency.extend({ type })).default({}),
  });
}

/** The steps of `prepare`, then those of `setup`, and then `app.enqueue`. */
export function allSteps({ prepare, setup, app: { enqueue } }: AppSpec): AppSpec['setup'] {
  return [...prepare, ...setup, ...(enqueue === undefined ? [] : [{ command: enqueue }])];
}

/** Whether B has its own command or environment, so that no process can serve both instances. */
export function isOtherProgram({ b }: AppSpec['app']): boolean {
  return b?.command !== undefined || Object.keys(b?.env ?? {}).length > 0;
}

/** Whether it is a service that works on its own, such as a worker or a leader. */
export function isLooping({ app }: AppSpec): boolean {
  return app.mode === 'service' && app.trigger === undefined;
}

export function customCheckOf(one: Invariant): Invariant['sql' | 'command' | 'http'] {
  return one.sql ?? one.command ?? one.http;
}

export function appInvariantName(one: Invariant): string {
  return (customCheckOf(one) ?? one['at-most-once'] ?? one.serial ?? one['no-errors'])?.name ?? '';
}

export function serialRules({ invariants }: Pick<AppSpec, 'invariants'>): readonly SerialRule[] {
  return invariants.flatMap(({ serial }) =>
    serial === undefined ? [] : { ...serial, bodies: serial.bodies ?? false },
  );
}

/** Whether no other kind of invariant checks the data. */
export function hasOnlySerial({ invariants }: Pick<AppSpec, 'invariants'>): boolean {
  return invariants.every((one) => (one.serial ?? one['no-errors']) !== undefined);
}

export function appJsonSchema(systems: AppSystems): object {
  const one = { $ref: '#/definitions/action' };
  const spellings = new Map<z.ZodType, z.core.JSONSchema.BaseSchema[]>([
    [action, [one]],
    [actions, [one, { type: 'array', minItems: 1, items: one }]],
  ]);
  return {
    ...jsonSchemaOf('fencepost application file', appShape(systems), spellings),
    definitions: { action: { anyOf: [{ type: 'string' }, subschemaOf(action)] } },
  };
}
