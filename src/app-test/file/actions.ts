/** What the callers of a service do: the shape of `before`, `trigger`, `operations` and `after`. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { query } from 'jsonpath-rfc9535';
import { z } from 'zod';
import { reject } from '../../base/platform/files/shapes.ts';
import { body, command, headers, identifier, oneOf, scalar, text } from './shapes.ts';

/** A text that `parse` accepts. */
function syntax(what: string, hint: string, parse: (value: string) => unknown): z.ZodString {
  return text.superRefine((value, context) => {
    try {
      parse(value);
    } catch {
      reject(context, { message: `"${value}" is not a valid ${what}`, hint });
    }
  });
}

export const jsonPath = syntax(
  'JSONPath',
  'write it as in $.items[0].id or $["access-token"]',
  (path) => query(null, path),
);
const regex = syntax(
  'regular expression',
  'use the syntax of JavaScript, in single quotes',
  RegExp,
);

const capture = oneOf(
  z.strictObject(
    {
      json: jsonPath.optional().describe('A JSONPath into the body, such as $.token.'),
      regex: regex
        .optional()
        .describe('A regular expression for the body. Its first group is the value.'),
      header: text.optional().describe('The name of a response header.'),
      cookie: text
        .optional()
        .describe('The name of a cookie that the caller has after this request.'),
    },
    'write one of: { json: $.field }, { regex: PATTERN }, { header: NAME }, { cookie: NAME }',
  ),
  'json',
  'regex',
  'header',
  'cookie',
);
export type CaptureRule = z.infer<typeof capture>;

export const action = oneOf(
  z.strictObject({
    http: text.optional().describe('A request, such as "POST /orders", or a URL.'),
    method: z
      .string()
      .regex(/^[A-Za-z]+$/, 'write an HTTP method, such as POST')
      .default('GET'),
    headers,
    body: body.optional(),
    form: z
      .record(text, z.union([scalar, z.array(scalar)], 'write a string, or a list of strings'))
      .optional()
      .describe('The fields of an HTML form. They are sent URL-encoded.'),
    command: command.optional(),
    capture: z
      .record(identifier, capture)
      .optional()
      .describe('Sets ${vars.NAME} from the response, or from the output of the command.'),
  }),
  'http',
  'command',
);
export type AppAction = z.infer<typeof action>;

/** Its actions are performed in order, until one fails. */
export type CallerSteps = z.infer<typeof actions>;

/** `spellings.ts` makes a list of a single action. */
export const actions = z.array(action).min(1);

/** Each value is JSON text, so that a number stays one in a JSON body. */
export const vars = z.record(identifier, scalar);

export const callerKeys = {
  vars: vars.default({}).describe('The values of ${vars.NAME} in the actions of a caller.'),
  before: actions.optional().describe('What each caller does before the race, such as a login.'),
  trigger: actions.optional().describe('Makes a service do its work once.'),
  operations: z
    .record(identifier, actions)
    .refine((all) => Object.keys(all).length > 0, 'add an operation, such as "buy: POST /orders"')
    .optional()
    .describe('Instead of "trigger". Any two of them that conflict are tested.'),
  after: actions
    .optional()
    .describe('Requests once both operations have ended. "serial" compares their responses.'),
};

type CallerSpec = z.infer<z.ZodObject<typeof callerKeys>> & {
  readonly b?:
    | {
        readonly trigger?: CallerSteps | undefined;
        readonly vars?: z.infer<typeof vars> | undefined;
      }
    | undefined;
};

/** The lists of actions, each with its path under `app`. */
export function actionLists(
  app: CallerSpec,
): readonly (readonly [readonly string[], CallerSteps])[] {
  const lists = [
    [['before'], app.before],
    [['trigger'], app.trigger],
    [['b', 'trigger'], app.b?.trigger],
    ...Object.entries(app.operations ?? {}).map(
      ([name, steps]) => [['operations', name], steps] as const,
    ),
    [['after'], app.after],
  ] as const;
  return lists.flatMap(([path, steps]) => (steps === undefined ? [] : [[path, steps] as const]));
}

/** Its address shows when the service accepts connections. */
export function firstRequest(app: CallerSpec): AppAction | undefined {
  return actionLists(app)
    .flatMap(([, steps]) => steps)
    .find(({ http }) => http !== undefined);
}

/** Such as `POST /login`. It has no query, which may hold a secret. */
export function actionText({ http, method }: AppAction): string {
  if (http === undefined) return 'a command';
  return `${method.toUpperCase()} ${http.replace(/^\w+:\/\/[^/]*|[?#].*/gs, '') || '/'}`;
}

/** The variables of the caller on whose behalf an instance works. */
export function varsOf(
  { vars: first, b }: Pick<CallerSpec, 'vars' | 'b'>,
  name: InstanceName,
): CallerSpec['vars'] {
  return { ...first, ...(name === 'B' && b?.vars) };
}

export function triggerOf(
  { trigger, b }: Pick<CallerSpec, 'trigger' | 'b'>,
  name: InstanceName,
): CallerSteps | undefined {
  return (name === 'B' ? b?.trigger : undefined) ?? trigger;
}
