import { expect, it } from 'vitest';
import type { Verified } from '../../../../../src/app-test/detect/detect.ts';
import type { ProbeResult } from '../../../../../src/app-test/detect/probe.ts';
import { summaryLines } from '../../../../../src/app-test/commands/test/detect-summary.ts';
import { partial } from '../../../../helpers/partial.ts';

function rows(label: string, verified: object, seen: object = {}, draft: object = {}) {
  const whole = {
    draft: { servers: [], addresses: [], atMostOnce: [], refused: [], ...draft },
    ...verified,
  };
  return summaryLines(
    partial<Verified>(whole),
    partial<ProbeResult>({ lockNames: [], ...seen }),
  ).filter((line) => line.startsWith(`${label}:`));
}

it('warns of the connections without a proxy, whatever the notes of the baselines say', () => {
  const baseline = { profile: {}, notCovered: ['It could be without a proxy.'] };
  expect(rows('Warning', { baseline })).toEqual([]);
  expect(rows('Warning', { unproxied: new Set(['127.0.0.1:9200']) })).toEqual([
    expect.stringContaining('127.0.0.1:9200'),
  ]);
});
