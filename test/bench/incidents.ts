/** Runs each command of an incident at three sizes, and says whether its cost grows faster than the input. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Bench, BenchOptions, Sample } from './bench.ts';
import { fencepost, measure } from './child.ts';
import { writeEvents, writeRecording } from './incident-files.ts';
import { systems, type Incident, type Input, type System } from './incident-stages.ts';
import { withLab } from './lab.ts';
import { padded } from './report.ts';

const factors = [1, 10, 100];
const inputs: readonly Input[] = ['waiters', 'locks', 'grants'];

interface Files {
  readonly recording: string;
  readonly events: string;
}

interface Command {
  readonly name: string;
  readonly args: (lock: string, files: Files) => readonly string[];
  readonly isFor?: (input: Input, system: System) => boolean;
  /** A refused plan and a failed audit have done all their work too. */
  readonly exitCodes?: readonly number[];
  readonly untilOutput?: true;
}

/** An observation takes a fixed time, which would hide the cost of reading. */
const atOnce = ['--observe', 'off'];
const readsPast = (input: Input, system: System): boolean => input !== 'grants' || system.keepsPast;
const readsPresent = (input: Input): boolean => input !== 'grants';

const commands: readonly Command[] = [
  { name: 'ls', args: () => ['ls'], isFor: readsPresent },
  { name: 'ls --stuck', args: () => ['ls', '--stuck', ...atOnce], isFor: readsPresent },
  { name: 'show', args: (lock) => ['show', lock, ...atOnce], isFor: readsPast },
  {
    name: 'release',
    args: (lock) => ['release', lock, ...atOnce],
    isFor: readsPast,
    exitCodes: [0, 5],
  },
  { name: 'history', args: (lock) => ['history', lock], isFor: readsPast },
  {
    name: 'watch',
    args: () => ['watch', '--for', '2m'],
    isFor: readsPresent,
    exitCodes: [0, 130],
    untilOutput: true,
  },
  { name: 'audit', args: () => ['audit'], isFor: readsPresent, exitCodes: [0, 1, 3] },
  {
    name: 'history --recording',
    args: (lock, { recording }) => ['history', lock, '--recording', recording],
    isFor: (input) => input === 'grants',
  },
  {
    name: 'history --events',
    args: (_lock, { events }) => ['history', 'r', '--events', events],
    isFor: (input, system) => input === 'grants' && system === systems[0],
  },
];

interface Line {
  readonly system: string;
  readonly input: string;
  readonly command: string;
  readonly samples: Sample[];
}

export const incidents: Bench = {
  name: 'incidents',
  about: 'each on-call command with 1, 10 and 100 times the usual waiters, locks and past grants',
  async run(options) {
    const lines: Line[] = [];
    try {
      for (const system of systems)
        for (const input of inputs) lines.push(...(await measureInput(system, input, options)));
    } finally {
      process.stdout.write(tableOf(lines));
    }
    return [];
  },
};

async function measureInput(
  system: System,
  input: Input,
  { rows, scale, build, tell }: BenchOptions,
): Promise<readonly Line[]> {
  const usual = Math.ceil(system.usual[input] * scale);
  const selected = commands
    .filter(({ isFor }) => isFor?.(input, system) ?? true)
    .filter(({ name }) => rows.test(`${system.name} ${input} ${name}`));
  if (selected.length === 0) return [];
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-bench-'));
  const env = { XDG_CONFIG_HOME: folder, XDG_STATE_HOME: folder };
  const samples = selected.map((): Sample[] => []);
  const measureSizes = async (incident: Incident, target: string): Promise<void> => {
    let size = 0;
    for (const factor of factors) {
      tell(`incidents: ${system.name}, ${usual * factor} ${input}`);
      await incident.add[input](size, usual * factor);
      size = usual * factor;
      const files = { recording: join(folder, `${size}.rec`), events: join(folder, 'events') };
      if (input === 'grants') {
        await writeRecording(files.recording, target, incident.lock, size);
        writeEvents(files.events, size);
      }
      for (const [at, { args, exitCodes = 0, untilOutput }] of selected.entries()) {
        const run = fencepost(build, [...args(incident.lock, files), '--target', target], 1);
        samples[at]?.push(await measure({ ...run, env, exitCode: exitCodes, untilOutput }));
      }
    }
  };
  try {
    await withLab(
      system.name,
      async ({ target }, port) => {
        const incident = await system.stage(target, port, input);
        await measureSizes(incident, target).finally(incident.close);
      },
      system.labOptions?.(100 * usual, input),
    );
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return selected.map(({ name }, at) => ({
    system: system.name,
    input: `${usual} ${input}`,
    command: name,
    samples: samples[at] ?? [],
  }));
}

/** Smaller differences between two runs are noise. */
const noise = { ms: 150, cpuMs: 150, peakMib: 25 } as const;

/** After the fixed cost is subtracted, linear growth makes the second step 10 times the first. */
function growsFaster(samples: readonly Sample[], key: keyof typeof noise): boolean {
  const [usual = 0, tenfold = 0, hundredfold = 0] = samples.map((sample) => sample[key]);
  return hundredfold - tenfold > 15 * Math.max(tenfold - usual, noise[key]);
}

function growthOf({ samples }: Line): string {
  const faster = [
    ...(growsFaster(samples, 'ms') || growsFaster(samples, 'cpuMs') ? ['TIME'] : []),
    ...(growsFaster(samples, 'peakMib') ? ['MEMORY'] : []),
  ];
  return faster.length === 0 ? 'no' : faster.join(', ');
}

/** The target for `show` of a long queue. */
function goalOf({ system, input, command, samples }: Line, lines: readonly Line[]): string {
  const ls = lines.find(
    (one) => one.system === system && one.input === input && one.command === 'ls',
  );
  if (command !== 'show' || !input.endsWith('waiters') || ls === undefined) return '';
  const ratio = (samples.at(-1)?.ms ?? NaN) / (ls.samples.at(-1)?.ms ?? NaN);
  return `${ratio.toFixed(1)} × ls ≤ 2: ${ratio <= 2 ? 'met' : 'MISSED'}`;
}

function tableOf(lines: readonly Line[]): string {
  const seconds = (ms = NaN): string => (ms / 1000).toFixed(2);
  return padded([
    [
      'SYSTEM',
      'USUAL',
      'COMMAND',
      'SECONDS ×1 ×10 ×100',
      'CPU ×100',
      'MiB ×1 ×10 ×100',
      'OUTPUT ×100',
      'FASTER THAN INPUT',
      'TARGET',
    ],
    ...lines.map((line) => [
      line.system,
      line.input,
      line.command,
      line.samples.map(({ ms }) => seconds(ms)).join(' '),
      seconds(line.samples.at(-1)?.cpuMs),
      line.samples.map(({ peakMib }) => peakMib?.toFixed(0) ?? '?').join(' '),
      `${Math.ceil((line.samples.at(-1)?.outputBytes ?? 0) / 1024)} KiB`,
      growthOf(line),
      goalOf(line, lines),
    ]),
  ]);
}
