/** To which commands fencepost adds JVM options. */
import { expect, test } from 'vitest';
import type { AppFile } from '../../../src/app-test/file/read.ts';
import { tunableJava } from '../../../src/app-test/instance/jvm-options.ts';

function javaOf(app: object, env: Record<string, string> = {}) {
  const file = { app: { command: ['java', '-jar', 'a.jar'], env: {}, ...app }, envFromFiles: {} };
  return tunableJava(file as AppFile, env);
}

test.each([
  [['java', '-Xmx1g', '-jar', 'a.jar', '-cp', 'argument'], 'a.jar'],
  [['/opt/jdk/bin/java', '-cp', 'a.jar:lib/*', 'Main'], 'a.jar:lib/*'],
  [['java', 'Main'], undefined],
])('finds the class path of %j', (command, classPath) => {
  expect(javaOf({ command })).toMatchObject({ executable: command[0], classPath });
});

test('the class archive gets the module options of the JVM, and none of the program', () => {
  const options = ['--add-opens', 'java.base/java.lang=ALL-UNNAMED', '--add-modules=java.sql'];
  const command = ['java', ...options, '-Xmx1g', '-jar', 'app.jar', '--add-reads', 'x'];
  expect(javaOf({ command })?.moduleOptions).toEqual(options);
});

test.each([
  { tuneJvm: false },
  { command: ['sh', 'start.sh'] },
  { command: 'java $OPTIONS -jar a.jar' },
  { command: ['java', '-XX:+UseZGC', '-jar', 'a.jar'] },
  { command: ['java', '@jvm.options', '-jar', 'a.jar'] },
  { command: ['java', '-javaagent:trace.jar', '-jar', 'a.jar'] },
  { env: { JDK_JAVA_OPTIONS: '-XX:+UseZGC' } },
  { b: { command: ['java', '-jar', 'b.jar'], env: {} } },
  { container: {} },
])('leaves %j alone', (app) => {
  expect(javaOf(app)).toBeUndefined();
});

test('respects the options in the inherited environment', () => {
  expect(javaOf({}, { JAVA_TOOL_OPTIONS: '-XX:+UseZGC' })).toBeUndefined();
});
