/** Options that several commands have with the same meaning. */
import { Option, type Command } from 'commander';
import {
  countValue,
  limitValue,
  commandValue,
  durationValue,
  listValue,
  shardValue,
  wordsValue,
} from './option-values.ts';
import { exactDuration } from '../base/domain/duration.ts';
import { shellQuote } from '../base/platform/terminal/escape.ts';

export function patternOption(): Option {
  const about = 'treat records whose names match this glob as locks (repeatable)';
  return new Option('--pattern <glob>', about).argParser(listValue);
}

export function conventionOption(): Option {
  const about = 'lock format, from `fencepost conventions` (default: detect)';
  return new Option('--convention <id>', about);
}

/** For `ls` and `watch`. */
export function addRecordOptions(command: Command): Command {
  return command
    .option('--all', 'include records that are not recognized as locks')
    .addOption(patternOption().default(undefined, 'the words lock, mutex, lease, leader'))
    .addOption(
      new Option(
        '--convention <ids>',
        'include only locks in these formats, from `fencepost conventions` (comma-separated or repeatable)',
      ).argParser(wordsValue),
    );
}

/** For `release` and `clean`. */
export function addGuardedActOptions(command: Command): Command {
  return command
    .option(
      '--override <guard=reason>',
      'override a failed guard (safety check) and log the reason',
      listValue,
    )
    .option('--reason <text>', 'reason or ticket for the release log')
    .addOption(patternOption())
    .addOption(conventionOption())
    .option('--audit-log <file>', 'release log file to append to')
    .option(
      '--audit-copy <command>',
      'also send each new release log line to a command, such as "logger -t fencepost" (also: FENCEPOST_AUDIT_COPY)',
      commandValue,
    );
}

/**
 * For `run` and `test`.
 * @param parts what a shard is made of
 * @param selector the option that selects parts in another way
 */
export function addCiOptions(command: Command, parts: string, selector: string): Command {
  const aboutShard = `split the ${parts} into N parts and run part I; \`report\` merges the results`;
  return command
    .addOption(isolationOption())
    .addOption(
      new Option('--shard <shard>', aboutShard).argParser(shardValue).conflicts([selector, 'list']),
    )
    .option('--deadline <duration>', 'stop and clean up after this time (exit 3)', durationValue)
    .option('--out <folder>', 'folder for results', 'fencepost-runs')
    .option('--junit <file>', 'also write JUnit XML to this file')
    .option('--summary <file>', 'also write a Markdown summary to this file')
    .option(
      '--override <guard=reason>',
      'override a failed safety check of the target, with a reason',
      listValue,
    );
}

export interface IsolationOptions {
  /** False with `--no-isolation`. */
  readonly isolation: boolean;
}

export function isolationOption(): Option {
  const about =
    'run your programs in the network of this machine, where they can reach every server that you can';
  return new Option('--no-isolation', about).env('FENCEPOST_NO_ISOLATION');
}

export interface ComposeOptions {
  /** Each `FILE` or `FILE:SERVICE,…`. */
  readonly compose?: readonly string[];
  /** Milliseconds. */
  readonly composeTimeout?: number;
}

/** @param conflicts the options that choose other servers */
export function addComposeOptions(command: Command, conflicts: readonly string[]): Command {
  const about =
    'start a private copy of the servers in this Compose file; FILE:SERVICE,… names them (repeatable, like -f)';
  return command
    .addOption(new Option('--compose <file>', about).argParser(listValue).conflicts([...conflicts]))
    .option(
      '--compose-timeout <duration>',
      'longest wait for those servers to become ready (default: 2m)',
      durationValue,
    );
}

export function isolationFlags({ isolation }: IsolationOptions): readonly string[] {
  return isolation ? [] : ['--no-isolation'];
}

/** The options that select the same temporary servers again. */
export function temporaryFlags({ compose, composeTimeout }: ComposeOptions): readonly string[] {
  if (compose === undefined) return ['--lab'];
  return [
    ...compose.flatMap((value) => ['--compose', shellQuote(value)]),
    ...(composeTimeout === undefined ? [] : ['--compose-timeout', exactDuration(composeTimeout)]),
  ];
}

/** A test that they cut short reports `held so far`. */
export function addTrialLimits(command: Command): Command {
  return command
    .option(
      '--max-points <n>',
      "maximum number of the program's requests at which to inject each fault (default: all)",
      countValue,
    )
    .option(
      '--max-pairs <n>',
      'maximum number of pairs per fault: extra trials in which the second program instance is also delayed at a request; 0 runs none (default: all)',
      limitValue,
    );
}
