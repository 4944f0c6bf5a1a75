/** `fencepost run`: options and wiring of chaos scenarios. */
import { Option, type Command } from 'commander';
import {
  countValue,
  durationValue,
  listValue,
  shardValue,
  wordsValue,
} from '../../option-values.ts';
import { addOutputOption, runFormats } from '../../output.ts';
import { addTargetOptions } from '../../target-options.ts';
import type { RegisterCommand } from '../command.ts';
import type { RunOptions } from './options.ts';

const examples = `
Examples:
  fencepost run --list
  fencepost run paused-holder-resumes --lab
  fencepost run scenarios/paused-holder-resumes.yaml --lab \\
    --matrix redis,etcd,zookeeper
  fencepost run --plan fencepost-runs/latest/plan.json --lab --shrink
  fencepost run scenarios/ --target redis://10.0.0.4 --junit result.xml \\
    --deadline 20m
  fencepost run scenarios/paused-holder-resumes.yaml --lab --dry-run
  fencepost run scenarios/failover-clean.yaml --context staging --allow failover

A run passes when every invariant came out as the scenario expects, every fault
is proven, and every control went red. What is not proven is inconclusive (exit
3), never a pass. The seed fixes the plan (who, which fault, for how long), not
how the machine interleaves it.`;

function shardOption(): Option {
  return new Option('--shard <shard>', 'run part I/N of the scenarios; `report` merges the parts')
    .argParser(shardValue)
    .conflicts(['plan', 'list']);
}

export const registerRun: RegisterCommand = (program, io, setExit) => {
  const command: Command = program
    .command('run')
    .description('Run chaos scenarios against throwaway servers or a live lock service.')
    .argument('[scenario...]', 'scenario files (YAML), folders of them, or names that --list lists')
    .option('--lab', 'start throwaway servers for the run')
    .option('--matrix <list>', 'columns: redis, redlock, etcd, zookeeper, protocol ids, or all')
    .option('--plan <file>', 'play the run of a plan.json again, instead of scenarios')
    .option('--list', 'tell what the scenarios (default: those shipped) are about and need')
    .option('--filter <glob>', 'run only the scenarios whose name matches')
    .addOption(shardOption())
    .option('--seed <seed>', 'root of every random choice (default: the file, else random)')
    .addOption(
      new Option('--repeat <n>', 'run each scenario this often').argParser(countValue).default(1),
    )
    .option('--vary-seed', 'give each repetition a seed of its own; it is printed')
    .option('--shrink', 'after a violation, find the fewest steps that still violate')
    .option('--out <folder>', 'where the folders of runs go', 'fencepost-runs')
    .option('--junit <file>', 'also write JUnit XML there')
    .option('--summary <file>', 'also write Markdown there, for the summary of a CI job')
    .option('--fail-fast', 'begin nothing more once an invariant was violated')
    .option('--deadline <duration>', 'stop and clean up after this time (exit 3)', durationValue)
    .option(
      '--resource <url>',
      'PostgreSQL database for the business side (also: FENCEPOST_RESOURCE; default: embedded)',
    )
    .option(
      '--allow <fault>',
      'let a fault act on the servers of --context, which must allow chaos',
      wordsValue,
    )
    .option('--override <guard=reason>', 'go on although a guard of the target refuses', listValue)
    .option('--no-controls', 'leave the controls out; such a run cannot pass')
    .option('--dry-run', 'print the plan with each undo; only read --target, and ask an own worker')
    .option(
      '--worker-schema',
      'print the messages of a worker as JSON Schema, and do nothing else',
    );
  addOutputOption(command, runFormats);
  addTargetOptions(command)
    .addHelpText('after', examples)
    .action(async (files: readonly string[], options: RunOptions) => {
      if (options.workerSchema === true) {
        const { printWorkerSchema } = await import('./worker-schema.ts');
        setExit(await printWorkerSchema(io));
        return;
      }
      if (options.list === true) {
        const { listRun } = await import('./list.ts');
        setExit(await listRun(files, options, io));
        return;
      }
      const { run } = await import('./run.ts');
      setExit(await run(files, options, io));
    });
};
