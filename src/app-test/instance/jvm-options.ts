/** Decides whether fencepost may add options to the command of a JVM, and finds its class path. */
import { basename } from 'node:path';
import { inheritedEnv, type AppFile } from '../file/read.ts';
import type { Variables } from '../file/templates.ts';

export interface JavaCommand {
  readonly executable: string;
  /** The jar, or the value of `-cp`. */
  readonly classPath: string | undefined;
  /** Such as `--add-opens`. JDK 25 prints errors if a class archive was built without them. */
  readonly moduleOptions: readonly string[];
}

/** A JVM that knows none of the added options must still start. */
export const lenientOption = '-XX:+IgnoreUnrecognizedVMOptions';
/** The optimizing compiler and a concurrent collector do not pay off in a run of seconds. */
export const quickStartOptions = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'] as const;

const optionVariables = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', '_JAVA_OPTIONS'];
/** An argument file or a variable may hold any option. */
const ownOption = /^(?:-XX:|-X(?:share|int|comp|bootclasspath)|-(?:java)?agent|@|\$\{env\.)/;
const moduleFlag = /^--(?:add-(?:opens|exports|modules|reads)|enable-native-access)(=|$)/;
const classPathFlags = ['-jar', '-cp', '-classpath', '--class-path'];

/**
 * Only a direct call of `java` qualifies. A script could choose another collector, and the JVM would then refuse to start.
 * @returns undefined if the program is no JVM, or the user has chosen how it runs
 */
export function tunableJava(
  file: Pick<AppFile, 'app' | 'envFromFiles'>,
  env: Variables,
): JavaCommand | undefined {
  const { command, container, b, tuneJvm = true } = file.app;
  if (!tuneJvm || typeof command === 'string' || (container ?? b?.command) !== undefined)
    return undefined;
  const [executable = '', ...args] = command;
  if (basename(executable) !== 'java' || hasOwnOptions(args, file, env)) return undefined;
  const flagAt = args.findIndex((arg) => classPathFlags.includes(arg));
  const classPath = flagAt === -1 ? undefined : args[flagAt + 1];
  return { executable, classPath, moduleOptions: moduleOptionsIn(args) };
}

/** The arguments after the jar belong to the program. */
function moduleOptionsIn(args: readonly string[]): readonly string[] {
  const own = args.includes('-jar') ? args.slice(0, args.indexOf('-jar')) : args;
  return own.flatMap((arg, at) => {
    const [flag, equals] = moduleFlag.exec(arg) ?? [];
    if (flag === undefined) return [];
    return equals === '=' ? arg : own.slice(at, at + 2);
  });
}

function hasOwnOptions(
  args: readonly string[],
  file: Pick<AppFile, 'app' | 'envFromFiles'>,
  env: Variables,
): boolean {
  const environments = [inheritedEnv(file, env), file.app.env, file.app.b?.env ?? {}];
  return (
    args.some((arg) => ownOption.test(arg)) ||
    environments.some((one) => optionVariables.some((name) => (one[name] ?? '') !== ''))
  );
}
