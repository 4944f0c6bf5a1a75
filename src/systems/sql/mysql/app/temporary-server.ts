/** The data and the logins of a MySQL or MariaDB server that a test has started. */
import type { Target } from '../../../../base/domain/target.ts';
import type { DirectConnection } from '../../../../chaos/services/services.ts';
import { syntax } from '../backend/syntax.ts';
import type { Sessions } from '../client/sessions.ts';
import { adaptLogin } from './any-login.ts';
import { MainDatabase } from './main-database.ts';
import { mysqlData } from './server-data.ts';

/** Only MariaDB learns the address of a client from the entrance of the lab. */
const localAccounts = `SELECT User AS name FROM mysql.user WHERE Host <> ''
  AND ('localhost' LIKE Host OR ('127.0.0.1' LIKE Host AND VERSION() LIKE '%MariaDB%'))`;

/** @param withSession connects to the `followingTarget` of `given` */
export function temporaryMysql(
  given: Target,
  withSession: Sessions['withSession'],
): Pick<DirectConnection, 'adaptLogin' | 'erase' | 'data' | 'close'> {
  const { username: user = '', password } = given;
  const database = new MainDatabase(given, withSession);
  const data = mysqlData({ withSession });
  const accounts = new Map<string, boolean>();
  const hasAccount = async (name: string): Promise<boolean> => {
    const query = `${localAccounts} AND User = CAST(${syntax.literal(name)} AS BINARY)`;
    if (name !== user && !accounts.has(name))
      accounts.set(name, (await withSession((send) => send(query))).length > 0);
    return accounts.get(name) === true;
  };
  return {
    // A server with a password comes from a Compose file, which creates the program's account.
    ...(password === undefined && {
      adaptLogin: (client) => adaptLogin(client, { user, hasAccount, database }),
    }),
    async erase() {
      data.forget();
      await database.erase();
      accounts.clear();
    },
    data: {
      ...data,
      async snapshot() {
        accounts.clear();
        await database.reload();
        return data.snapshot();
      },
    },
    close() {
      database.forget();
      return Promise.resolve();
    },
  };
}
