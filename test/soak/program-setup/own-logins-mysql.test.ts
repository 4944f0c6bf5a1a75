/** MySQL proper has another method of authentication than MariaDB. */
import { describeMysqlLogins } from '../../contract/app-test/own-logins.contract.ts';
import { useCondaForgeServer } from '../../helpers/conda-forge.ts';

useCondaForgeServer('mysql', 'mysql-server=8.4.2', 'mysqld');
describeMysqlLogins();
