/** A job: its unit begins when its process starts, and ends when that exits. No process is kept. */
import { termKind } from './term.ts';
import { noTraits, type UnitKind } from './unit.ts';

export const processKind: UnitKind = {
  traits: () => ({
    ...noTraits,
    kind: 'process',
    endsWithExit: true,
    isBounded: true,
    showsEnd: true,
  }),
  open(watch) {
    // The first process may be a launcher, whose children are then watched like a service.
    const children = termKind.open(watch);
    return {
      hasEnded: (instance) => instance.program.ended !== undefined && children.hasEnded(instance),
      idleMs: (instance) => watch.idleMs(instance),
      delayMs: children.delayMs ?? 0,
    };
  },
};
