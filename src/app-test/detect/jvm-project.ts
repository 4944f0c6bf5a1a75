/** Tells a Spring program, which reads many variables that its code never names, from other JVM programs. */
import type { Project } from './project.ts';

const jvmCommand = /\b(?:java|mvnw?|gradlew?)\b/;
const buildFile = /^(?:pom\.xml|build\.gradle)/;
const sourceFile = /\.(?:java|kt|scala)$/;
/** These frameworks also map variables to their settings. */
const framework = /spring|quarkus|micronaut/i;

/** Without its source code, a program may use Spring. @returns undefined if it does not run on a JVM */
export function jvmKindOf(
  { paths, texts }: Project,
  commands: string,
): 'spring' | 'plain' | undefined {
  if (!jvmCommand.test(commands) && !paths.some((path) => buildFile.test(path))) return undefined;
  const hasSource = [...texts.keys()].some((path) => sourceFile.test(path));
  const hasFramework = [commands, ...texts.values()].some((text) => framework.test(text));
  return hasSource && !hasFramework ? 'plain' : 'spring';
}

/** @param commands that of the program and those of the setup steps, one on each line */
export function isOneJvmCommand(commands: string): boolean {
  return /^(?:\S*\/)?java [^\n;&|]*$/.test(commands);
}
