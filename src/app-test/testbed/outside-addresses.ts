/** The addresses that a program can read from its environment or from `.env` files. */
import { serverAddresses, type ServerAddress } from '../../base/domain/server-addresses.ts';
import { readEnvFiles } from '../../base/platform/files/env-files.ts';
import { inheritedEnv, type AppFile } from '../file/read.ts';
import { allSteps } from '../file/schema.ts';
import { environmentVariables, expand, variablesIn, type Variables } from '../file/templates.ts';

export interface OutsideAddress extends ServerAddress {
  /** `the environment`, `app.env`, or the path of a file. */
  readonly source: string;
  /** `app.env` sets the variable to something else. */
  readonly overridden: boolean;
}

export function outsideAddresses(file: AppFile, env: Variables): readonly OutsideAddress[] {
  const { app, folder } = file;
  const files = readEnvFiles(folder, envFilesInCommands(file), env);
  const others = Object.entries(file.envFromFiles).filter(([name, value]) =>
    files.every(({ variables }) => variables[name] !== value),
  );
  const inherited = [
    { path: 'the environment', variables: env },
    ...files,
    { path: 'app.env_file', variables: Object.fromEntries(others) },
  ].flatMap(({ path, variables }) =>
    serverAddresses(variables).map((one) => ({
      ...one,
      source: path,
      overridden: one.variable in app.env,
    })),
  );
  const written = [app.env, app.b?.env ?? {}]
    .flatMap((variables) => serverAddresses(fixedValues(variables, inheritedEnv(file, env))))
    .map((address) => ({ ...address, source: 'app.env', overridden: false }));
  // Most addresses are the same in each reading of a file.
  return [...new Map([...inherited, ...written].map((one) => [JSON.stringify(one), one])).values()];
}

export function envFilesInCommands(file: AppFile): readonly string[] {
  const steps = allSteps(file).map((step) => step.command);
  const commands = JSON.stringify([file.app.command, file.app.b?.command, steps]);
  return commands.match(/[\w./-]*\.env\b[\w.-]*/g) ?? [];
}

/** Omits the values that refer to a proxy, and a host whose port does. */
function fixedValues(variables: Readonly<Record<string, string>>, env: Variables): Variables {
  const isFixed = (value = ''): boolean =>
    variablesIn(value).every((name) => name.startsWith('env.'));
  return Object.fromEntries(
    Object.entries(variables)
      .filter(
        ([name, value]) => isFixed(value) && isFixed(variables[name.replace(/HOST$/, 'PORT')]),
      )
      .map(([name, value]) => [name, expand(value, environmentVariables(env))]),
  );
}
