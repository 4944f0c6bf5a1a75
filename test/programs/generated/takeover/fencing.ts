/** The steps with which a job draws and stores a fencing token. */
import type { Random } from '../random.ts';
import { column, variable, type Expression } from './expression.ts';
import type { Step, Update } from './job.ts';

export const token = variable('token');

export class Fencing {
  readonly #source: 'grant' | 'incr' | 'nextval';
  /** Whether a token passes a fence of the same value. */
  readonly #comparison: '<' | '<=';
  #isDrawn = false;

  constructor(random: Random) {
    this.#source = random.pick(['grant', 'grant', 'incr', 'nextval', 'nextval']);
    this.#comparison = random.pick(['<', '<=']);
  }

  get source(): 'grant' | 'incr' | 'nextval' | undefined {
    return this.#isDrawn ? this.#source : undefined;
  }

  get traits(): readonly string[] {
    return this.#isDrawn ? [`token from ${this.#source}, fence ${this.#comparison} token`] : [];
  }

  get admitsToken(): Expression {
    return [column('fence'), this.#comparison, token];
  }

  get hasToken(): Expression {
    return [column('fence'), '=', token];
  }

  /** Only the first call has a request. */
  draw(): readonly Step[] {
    const wasDrawn = this.#isDrawn;
    this.#isDrawn = true;
    if (wasDrawn || this.#source === 'grant') return [];
    return [{ send: { kind: this.#source }, as: 'token' }];
  }

  /** Stores the token in the rows, unless they have a newer one. */
  stamp(rows: Pick<Update, 'table' | 'id' | 'returning'>): Update {
    return { kind: 'update', ...rows, set: { fence: token }, where: this.admitsToken };
  }
}
