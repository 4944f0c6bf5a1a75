import { booleanOption, ignoredOptions } from '../../../base/domain/client-options.ts';
import type { UrlScheme } from '../../../base/domain/target.ts';
import { databaseTraits, sqlScheme } from '../target.ts';

export const mysqlScheme: UrlScheme = sqlScheme({
  kind: 'mysql',
  name: 'mysql',
  defaultPort: 3306,
  inPrograms: {
    ...databaseTraits,
    lockRank: 7,
    drivers: /mysql|mariadb/i,
    dialect: /^-- (?:MySQL|MariaDB) dump|\)\s*ENGINE\s*=|\bAUTO_INCREMENT\b|\b(?:TABLE|INTO) `/im,
    customaryVariables: ['MYSQL_HOST', 'MYSQL_TCP_PORT'],
    otherJdbcDrivers: ['mariadb'],
  },
  aliases: [
    'mariadb',
    'mysql2',
    'jdbc:mysql',
    'jdbc:mariadb',
    ...['pymysql', 'mysqldb', 'mysqlconnector'].map((driver) => `mysql+${driver}`),
  ],
  addressVariables: ['MYSQL_URL'],
  passwordVariable: 'MYSQL_PWD',
  clientOptions: [
    // Connector/J does not verify the certificate for useSSL=true.
    booleanOption(/^usessl$/, { options: { requireSSL: 'true' } }, { options: { ssl: 'false' } }),
    booleanOption(/^requiressl$/, { options: { requireSSL: 'true' } }, {}),
    booleanOption(/^verifyservercertificate$/, { options: { ssl: 'true' } }, {}),
    booleanOption(
      /^(?:allowpublickeyretrieval|getserverpublickey)$/,
      { options: { allowPublicKeyRetrieval: 'true' } },
      { options: { allowPublicKeyRetrieval: 'false' } },
    ),
    // Verified TLS alone decides whether the cleartext plugin is used.
    ignoredOptions(/^(?:allowcleartextpasswords|enablecleartextplugin)$/),
    ignoredOptions(
      /timezone$|encoding$|collation$|prepstmt|^(?:charset|useunicode|allowmultiqueries|multiplestatements|rewritebatchedstatements|zerodatetimebehavior|createdatabaseifnotexist|connectionlimit|parsetime|loc|serverversion)$/,
    ),
  ],
});

/** Every temporary server has this database. */
export const labDatabase = 'app';
