/** Line output of `watch`: one JSON or text line per change. */
import { countWord } from '../../../base/domain/amount.ts';
import type { Backend } from '../../../locks/backend.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { changeLine } from '../../watch/change-json.ts';
import { changeSentence, pollingSentence } from '../../watch/change-words.ts';
import type { Change } from '../../watch/changes.ts';
import { lineWriter } from '../../../cli/output.ts';
import type { ViewPlace, WatchView } from './view.ts';
import { hang } from '../../../base/platform/terminal/width.ts';

export function lineView(form: 'text' | 'jsonl', { options, io, backends }: ViewPlace): WatchView {
  const writer = lineWriter(io);
  const wanted = options.kind === undefined ? undefined : new Set(options.kind);
  const line = form === 'jsonl' ? changeLine : textLine(backends.length > 1, io.columns);
  const say = (backend: Backend, text: string): void => {
    io.err(`${backend.display}: ${printable(text)}\n`);
  };
  const polled = new Set<Backend>();
  const limited = new Set<Backend>();
  return {
    async take({ backend, look: { tracking }, changes }) {
      if (tracking?.problem !== undefined) {
        polled.add(backend);
        say(backend, pollingSentence(tracking.problem, options.every));
      } else if (tracking !== undefined && polled.delete(backend)) say(backend, 'tracking resumed');
      for (const change of changes) {
        if (wanted?.has(change.kind) !== false) await writer.line(line(change));
      }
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
