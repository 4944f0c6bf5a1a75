/** What the baselines and trials of one test share. */
import type { UndoJournal } from '../../chaos/recovery/undo-journal.ts';
import type { AppEnvironment, EnvironmentRequest } from './environment.ts';
import type { AppFile } from '../file/read.ts';
import type { Variables } from '../file/templates.ts';

export interface TestContext extends Pick<EnvironmentRequest, 'chaos' | 'permissions'> {
  readonly file: AppFile;
  readonly environment: AppEnvironment;
  /** The environment variables that commands inherit. */
  readonly env: Variables;
  readonly runId: string;
  /** The run folder. */
  readonly folder: string;
  readonly journal: UndoJournal;
  readonly signal: AbortSignal;
  /** Removes credentials from the output of the user's programs and queries. */
  readonly redact: (text: string) => string;
  readonly onProgress: (text: string) => void;
}
