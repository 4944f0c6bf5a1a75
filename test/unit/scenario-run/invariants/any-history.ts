import fc from 'fast-check';
import type { History } from '../../../../src/locks/model/history-event.ts';

/** Generates histories with arbitrary text, full-range 64-bit numbers and optional fields. */
export const anyHistory: fc.Arbitrary<History> = fc
  .array(
    fc.record(
      {
        atNs: fc.bigInt({ min: 0n, max: 2n ** 63n - 1n }),
        process: fc.string({ minLength: 1, unit: 'binary' }),
        owner: fc.string({ unit: 'binary' }),
        fence: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 64n - 1n }),
        order: fc.bigInt({ min: 0n, max: 2n ** 63n - 1n }),
        ttlMs: fc.double({ min: 0, max: 1e9, noNaN: true }),
        absent: fc.boolean(),
        clock: fc.constantFrom('c', 'd'),
        holds: fc.boolean(),
      },
      { requiredKeys: ['atNs', 'process', 'holds'] },
    ),
  )
  .map((rows) => ({
    header: { schemaVersion: 1, kind: 'header', clock: 'c' },
    events: rows.map(({ holds, ...row }, seq) =>
      holds
        ? {
            ...row,
            seq,
            kind: 'observation',
            source: 'service',
            fact: 'lock-state',
            lock: 'l',
            witness: 'w',
          }
        : {
            seq,
            kind: 'fault',
            atNs: row.atNs,
            process: row.process,
            source: 'driver',
            phase: 'begin',
            fault: 'pause',
            faultId: 'p1',
            evidence: [{ holds, proves: 'x', fact: row.owner ?? '', source: 's', atNs: row.atNs }],
          },
    ),
  }));
