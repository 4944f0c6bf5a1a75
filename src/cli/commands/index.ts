/** Every command, in the order of the help. Its module is loaded when its name is typed. */
import type { RegisterCommand } from './command.ts';

/** Called by the completion scripts; needs every command that is named after it. */
export const completeCommand = '__complete';

/** Called by the build; needs every command. */
export const manCommand = '__man';

export interface CommandEntry {
  readonly name: string;
  /** One line for the list of commands; the command's own help says more. */
  readonly summary: string;
  /** For scripts, not for people: left out of the help. */
  readonly hidden?: boolean;
  load(): Promise<RegisterCommand>;
}

export const commands: readonly CommandEntry[] = [
  {
    name: 'ls',
    summary: 'list locks',
    load: async () => (await import('./ls/command.ts')).registerLs,
  },
  {
    name: 'show',
    summary: 'show one lock in full: who holds it, who waits, and whether the holder lives',
    load: async () => (await import('./show/command.ts')).registerShow,
  },
  {
    name: 'history',
    summary: 'list the past holders of a lock and their fencing tokens',
    load: async () => (await import('./history/command.ts')).registerHistory,
  },
  {
    name: 'watch',
    summary: 'watch locks change hands, live',
    load: async () => (await import('./watch/command.ts')).registerWatch,
  },
  {
    name: 'release',
    summary: 'break one stuck lock under guards; plans unless --execute is given',
    load: async () => (await import('./release/command.ts')).registerRelease,
  },
  {
    name: 'clean',
    summary: 'remove what dead waiters and holders left behind; plans unless --execute',
    load: async () => (await import('./clean/command.ts')).registerClean,
  },
  {
    name: 'log',
    summary: 'list the releases made from this machine, or verify their record',
    load: async () => (await import('./log/command.ts')).registerLog,
  },
  {
    name: 'audit',
    summary: 'check whether a lock server is set up to keep locks safe',
    load: async () => (await import('./audit/command.ts')).registerAudit,
  },
  {
    name: 'checklist',
    summary: 'evaluate the pre-release checklist',
    load: async () => (await import('./checklist/command.ts')).registerChecklist,
  },
  {
    name: 'conventions',
    summary: 'list the lock layouts that are known, your own among them',
    load: async () => (await import('./conventions/command.ts')).registerConventions,
  },
  {
    name: 'context',
    summary: 'names for your lock services: list, choose, add, remove, test',
    load: async () => (await import('./context/command.ts')).registerContext,
  },
  {
    name: 'test',
    summary: 'find lock bugs in your own, unmodified program',
    load: async () => (await import('./test/command.ts')).registerTest,
  },
  {
    name: 'run',
    summary: 'run chaos scenarios and judge whether locks and business kept their promises',
    load: async () => (await import('./run/command.ts')).registerRun,
  },
  {
    name: 'check',
    summary: 'judge a recorded history of any program, in any language',
    load: async () => (await import('./check/command.ts')).registerCheck,
  },
  {
    name: 'report',
    summary: 'show a finished run again',
    load: async () => (await import('./report/command.ts')).registerReport,
  },
  {
    name: 'heal',
    summary: 'undo what an interrupted run left behind',
    load: async () => (await import('./heal/command.ts')).registerHeal,
  },
  {
    name: 'completion',
    summary: 'print the completion script of a shell',
    load: async () => (await import('./completion/command.ts')).registerCompletion,
  },
  {
    name: 'lab',
    summary: 'throwaway servers on this machine',
    load: async () => (await import('./lab/command.ts')).loadLabCommand(),
  },
  {
    name: completeCommand,
    summary: '',
    hidden: true,
    load: async () => (await import('./completion/command.ts')).registerComplete,
  },
  {
    name: manCommand,
    summary: '',
    hidden: true,
    load: async () => (await import('./man/command.ts')).registerMan,
  },
];
