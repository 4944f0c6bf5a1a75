import { describeSqlProtocols } from './protocol.contract.ts';

describeSqlProtocols('the embedded libsql', () => undefined);
