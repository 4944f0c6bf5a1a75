/** Parses and validates option values. */
import { InvalidArgumentError } from 'commander';
import { parseWait } from '../base/domain/duration.ts';
import { FencepostError, UsageError } from '../base/domain/errors.ts';
import { findScheme, type Endpoint } from '../base/domain/target.ts';
import { urlSchemes } from '../systems/registry.ts';
import type { Shard } from '../chaos/model/shard.ts';

/** Parses `2s`, `500ms` and so on to milliseconds, up to the maximum timer delay. */
export function durationValue(text: string): number {
  try {
    return parseWait(text);
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    // Commander adds the option name.
    throw new InvalidArgumentError([error.message, error.hint].join('; '));
  }
}

/** `auto`, `off` or a duration in milliseconds. */
export function observeValue(text: string): number | 'auto' | 'off' {
  return text === 'auto' || text === 'off' ? text : durationValue(text);
}

/** A command line; an empty one would succeed without doing anything. */
export function commandValue(text: string): string {
  if (text.trim() === '')
    throw new InvalidArgumentError('write a command line, such as "./notify.sh"');
  return text;
}

/** A positive integer. */
export function countValue(text: string): number {
  if (!/^[1-9]\d{0,14}$/.test(text)) {
    throw new InvalidArgumentError('write a whole number, 1 or more');
  }
  return Number(text);
}

const maxShards = 1000;

/** `I/N`, counted from 1. */
export function shardValue(text: string): Shard {
  const [, index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text.trim())?.map(Number) ?? [];
  if (index >= 1 && index <= count && count <= maxShards) return { index, count };
  throw new InvalidArgumentError(
    `write I/N, such as 2/4, with I from 1 to N and N at most ${maxShards}`,
  );
}

/** `:9464`, `127.0.0.1:9464` or `[::1]:9464`; without a host, loopback. */
export function addressValue(text: string): Endpoint {
  const [, bracketed, plain, digits] = /^(?:\[([^\]]+)\]|([^:]*)):(\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  if (digits === undefined || port > 65_535) {
    throw new InvalidArgumentError('write :PORT or HOST:PORT, such as :9464');
  }
  const host = bracketed ?? plain ?? '';
  return { host: host === '' ? '127.0.0.1' : host, port };
}

/** A glob over names. A trailing `/` or `:` makes it a prefix. */
export function patternValue(text: string): string {
  const [, scheme = ''] = /^[\s"']*([\w:+-]+):\/\//.exec(text) ?? [];
  if (findScheme(scheme, urlSchemes()) !== undefined) {
    // The URL is not repeated, because it can contain a password.
    throw new UsageError('the argument is a server URL, but a pattern of lock names is expected', {
      code: 'url-as-pattern',
      hint: 'pass the URL with --target; to match lock names that look like a URL, start the pattern with *',
    });
  }
  return /[/:]$/.test(text) ? `${text}*` : text;
}

/** Collects the values of a repeatable option. */
export function listValue(text: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), text];
}

/** Like `listValue`, but also splits at commas. */
export function wordsValue(text: string, before: readonly string[] | undefined): readonly string[] {
  const words = text.split(',').map((word) => word.trim());
  if (words.includes(''))
    throw new InvalidArgumentError('the comma-separated list has an empty item');
  return [...(before ?? []), ...words];
}

/** Like `listValue`, but accepts only `choices`. */
export function choiceListValue(
  choices: readonly string[],
): (text: string, before: readonly string[] | undefined) => readonly string[] {
  return (text, before) => {
    if (!choices.includes(text)) {
      throw new InvalidArgumentError(`allowed choices are ${choices.join(', ')}`);
    }
    return listValue(text, before);
  };
}

const maxParallelism = 32;

export function parallelismValue(text: string): number {
  if (/^[1-9]\d?$/.test(text) && Number(text) <= maxParallelism) return Number(text);
  throw new InvalidArgumentError(`write a whole number from 1 to ${maxParallelism}`);
}

export function limitValue(text: string): number {
  if (/^(?:0|[1-9]\d{0,14})$/.test(text)) return Number(text);
  throw new InvalidArgumentError('write a whole number, 0 or more');
}
