import { describeAccounts } from './accounts.contract.ts';

describeAccounts('moving');
describeAccounts('etcd', { tls: true });
