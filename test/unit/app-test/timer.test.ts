/** What detection concludes about a service that works on a timer. */
import { expect, it } from 'vitest';
import type { Project } from '../../../src/app-test/detect/project.ts';
import { notePrinter } from '../../../src/cli/runs/progress.ts';
import type { Io } from '../../../src/cli/io.ts';
import { noteSchedule } from '../../../src/app-test/baseline/schedule-advice.ts';
import { periodOf, timerText, usesScheduler } from '../../../src/app-test/detect/timer.ts';
import { partial } from '../../helpers/partial.ts';

it.each([
  ['even ticks', [0, 1010, 1990, 3005], 2, 1000],
  ['a late first tick', [700, 2000, 4000, 6000], 2, 2000],
  ['two ticks of a scheduler, each with two acquires', [0, 30, 60_020, 60_050], 1, 60_000],
  ['two tasks', [0, 3000], 2, undefined],
  ['uneven tasks', [0, 600, 3000, 9000], 2, undefined],
  ['one acquire', [0], 1, undefined],
])('the period of %s', (_, timesMs, minGaps, periodMs) => {
  expect(periodOf(timesMs, minGaps)).toBe(periodMs);
});

it('names the period, and the cost of a long one', () => {
  expect(timerText(60_000)).toMatch(/every 1m.*20m.*1h40m.*background-work\.md/);
  expect(timerText(1000)).toBe('every 1s');
});

it('estimates a slow schedule once, and a fast one never', () => {
  const notes: string[] = [];
  const io = { err: (text: string) => void notes.push(text) } as Io;
  const command = { onNote: notePrinter({ show: () => undefined, clear: () => undefined }, io) };
  for (const periodMs of [undefined, 9000, 3_600_000, 60_000]) noteSchedule(command, periodMs);
  expect(notes).toEqual([expect.stringMatching(/period of 1h.*20h.*4d4h.*run the job once/)]);
});

it.each([
  ['\tgithub.com/robfig/cron/v3 v3.0.1', true],
  ['\tgithub.com/robfig/cron/v3 v3.0.1 // indirect', false],
])('expects a schedule for the module "%s": %s', (line, expected) => {
  const project = { texts: new Map([['go.mod', `require (\n${line}\n)`]]) };
  expect(usesScheduler(partial<Project>(project))).toBe(expected);
});
