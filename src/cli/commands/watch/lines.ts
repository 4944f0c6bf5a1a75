/** `watch` as lines: one a change, of JSON or for people. */
import { countWord } from '../../../domain/amount.ts';
import type { Backend } from '../../../locks/backend.ts';
import { printable } from '../../../platform/terminal/escape.ts';
import { changeLine } from '../../../locks/watch/change-json.ts';
import { changeSentence } from '../../../locks/watch/change-words.ts';
import type { Change } from '../../../locks/watch/changes.ts';
import { lineWriter } from '../../output.ts';
import type { ViewPlace, WatchView } from './view.ts';

export function lineView(form: 'text' | 'jsonl', { options, io, backends }: ViewPlace): WatchView {
  const writer = lineWriter(io);
  const wanted = options.kind === undefined ? undefined : new Set(options.kind);
  const line = form === 'jsonl' ? changeLine : textLine(backends.length > 1);
  const say = (backend: Backend, text: string): void => {
    io.err(`${backend.display}: ${printable(text)}\n`);
  };
  const limited = new Set<Backend>();
  return {
    async take({ changes }) {
      for (const change of changes) {
        if (wanted?.has(change.kind) !== false) await writer.line(line(change));
      }
    },
    trouble(backend, reason) {
      say(backend, reason === undefined ? 'back again' : `${reason}; trying again`);
    },
    limited(backend) {
      if (limited.has(backend)) return;
      limited.add(backend);
      say(backend, `follows the first ${countWord(options.limit)} locks only (--limit)`);
    },
    end: () => writer.end(),
  };
}

function textLine(withTarget: boolean): (change: Change) => string {
  return (change) => {
    const lock = change.kind === 'gap' ? '' : `${change.lock}: `;
    const target = withTarget || change.kind === 'gap' ? `${change.target} ` : '';
    return `${change.at} ${target}${lock}${changeSentence(change)}`;
  };
}
