/** A command module contains only commander wiring and imports its implementation lazily. */
import type { Command } from 'commander';
import type { ExitCode } from '../base/domain/errors.ts';
import type { Io } from './io.ts';

/** Adds one command. `setExit` gives the exit code of a command that ended without an error. */
export type RegisterCommand = (program: Command, io: Io, setExit: (code: ExitCode) => void) => void;
