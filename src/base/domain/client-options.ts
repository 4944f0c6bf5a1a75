/** The URL options of client libraries. Each URL scheme lists the ones that it accepts. */
import { Secret, type ClientOption, type ClientSetting, type UrlScheme } from './target.ts';

/** Clients write one option as `socket_timeout`, `socketTimeout` or `socket-timeout`. */
export function plainOptionName(name: string): string {
  return name.toLowerCase().replace(/[\s_.-]/g, '');
}

export function findClientOption(scheme: UrlScheme, name: string): ClientOption | undefined {
  const plain = plainOptionName(name);
  return scheme.clientOptions?.find(({ names }) => names.test(plain));
}

/** An option with a fixed set of values, given in lower case. */
export function choiceOption(
  names: RegExp,
  choices: Readonly<Record<string, ClientSetting>>,
): ClientOption {
  const settings = new Map(Object.entries(choices));
  return {
    names,
    expected: `one of ${[...settings.keys()].join(', ')}`,
    read: (value) => settings.get(value.toLowerCase()),
  };
}

export function booleanOption(names: RegExp, on: ClientSetting, off: ClientSetting): ClientOption {
  return choiceOption(names, { true: on, false: off, yes: on, no: off, 1: on, 0: off });
}

/** Options that do not affect which server, account or data is used. */
export function ignoredOptions(names: RegExp): ClientOption {
  return { names, read: () => ({}) };
}

export const tuningOptions: ClientOption = ignoredOptions(
  /timeout|retry|retries|backoff|keepalive|interval|pool|idle|lifetime|buffersize|nodelay|reconnect|^(?:max|min)\w*conn|^(?:client|connection|application)name$/,
);

export const accountOptions: readonly ClientOption[] = [
  { names: /^user(?:name)?$/, read: (username) => (username === '' ? {} : { username }) },
  { names: /^password$/, read: (value) => (value === '' ? {} : { password: new Secret(value) }) },
];

/** A scheme with options that set `tls.verify` must list this one, because stored URLs use it. */
export const verifyOption: ClientOption = choiceOption(/^verify(?:peer)?$/, {
  none: { tls: { verify: 'none' } },
  ca: { tls: { verify: 'ca' } },
  full: {},
});

/** How to supply a missing password. */
export function passwordHint({ passwordVariable }: UrlScheme): string {
  const hint = 'set FENCEPOST_PASSWORD, or use --password-file FILE';
  return passwordVariable === undefined
    ? hint
    : `${hint}; to use ${passwordVariable}, run: export FENCEPOST_PASSWORD="$${passwordVariable}"`;
}
