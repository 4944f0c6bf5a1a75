/** The option `--sample`, which `ls`, `show`, `watch` and `release` share. */
import { InvalidArgumentError, Option } from 'commander';
import { exactDuration } from '../../../base/domain/duration.ts';
import { durationValue } from '../../../cli/option-values.ts';
import { maxSampleMs } from '../../../locks/request-sampler.ts';

export interface SampleOptions {
  /** A number is in milliseconds. Without a value, a terminal may offer a sample. */
  readonly sample?: number | 'off' | undefined;
}

export function sampleOption(): Option {
  return new Option(
    '--sample <duration>',
    "observe the server's commands for up to 1m, to name the clients that retry or renew; `off` also stops the offer on a terminal",
  ).argParser(sampleValue);
}

/** What a sample has shown is not stored, so a suggested command must take its own. */
export function sampleFlag({ sample }: SampleOptions): readonly string[] {
  return typeof sample === 'number' ? ['--sample', exactDuration(sample)] : [];
}

function sampleValue(text: string): number | 'off' {
  if (text === 'off') return text;
  const forMs = Math.ceil(durationValue(text));
  if (forMs > 0 && forMs <= maxSampleMs) return forMs;
  throw new InvalidArgumentError('write a duration above 0 and of at most 1m, such as 5s, or off');
}
