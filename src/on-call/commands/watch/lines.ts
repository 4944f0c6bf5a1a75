/** Line output of `watch`: one JSON or text line per change. */
import { countWord } from '../../../base/domain/amount.ts';
import type { Backend } from '../../../locks/backend.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { changeLine } from '../../watch/change-json.ts';
import { changeSentence, pollingSentence } from '../../watch/change-words.ts';
import type { Change } from '../../watch/changes.ts';
import { lineWriter } from '../../../cli/output.ts';
import type { Memory } from '../../watch/observation.ts';
import { sampledLine, sampledRecords } from './sampled.ts';
import type { ViewPlace, WatchView } from './view.ts';
import { hang } from '../../../base/platform/terminal/width.ts';

export function lineView(form: 'text' | 'jsonl', place: ViewPlace): WatchView {
  const { options, io, backends, sampled } = place;
  const writer = lineWriter(io);
  const wanted = options.kind === undefined ? undefined : new Set(options.kind);
  const line = form === 'jsonl' ? changeLine : textLine(backends.length > 1, io.columns);
  const say = (backend: Backend, text: string): void => {
    io.err(`${backend.display}: ${printable(text)}\n`);
  };
  const polled = new Set<Backend>();
  const limited = new Set<Backend>();
  const untold = new Set(sampled.sampledMs === undefined ? [] : backends);
  const tellSample = async (backend: Backend, memory: Memory): Promise<void> => {
    for (const record of sampledRecords(sampled, backends.indexOf(backend), memory)) {
      const one = sampledLine(backend.display, record);
      await writer.line(
        form === 'jsonl' ? JSON.stringify(one) : `${one.at} ${one.lock}: ${one.text}`,
      );
    }
  };
  return {
    async take({ backend, look: { tracking }, changes, memory }) {
      if (tracking?.problem !== undefined) {
        polled.add(backend);
        say(backend, pollingSentence(tracking.problem, options.every));
      } else if (tracking !== undefined && polled.delete(backend)) say(backend, 'tracking resumed');
      for (const change of changes) {
        if (wanted?.has(change.kind) !== false) await writer.line(line(change));
      }
      if (memory.begun && untold.delete(backend)) await tellSample(backend, memory);
    },
    trouble(backend, reason) {
      say(backend, reason === undefined ? 'connection restored' : `${reason}; trying again`);
    },
    limited(backend) {
      if (limited.has(backend)) return;
      limited.add(backend);
      say(
        backend,
        `watching only the first ${countWord(options.limit)} locks; raise --limit to watch more`,
      );
    },
    end: () => writer.end(),
  };
}

function textLine(withTarget: boolean, columns: number | undefined): (change: Change) => string {
  return (change) => {
    const lock = change.kind === 'gap' ? '' : `${change.lock}: `;
    const target = withTarget || change.kind === 'gap' ? `${change.target} ` : '';
    return hang(`${change.at} ${target}${lock}${changeSentence(change)}`, 2, columns).join('\n');
  };
}
