import { describeAccounts } from '../../contract/release-gate/audit/accounts.contract.ts';

describeAccounts('moving', { newer: true });
describeAccounts('sentinel', { newer: true, tls: true });
describeAccounts('cluster', { newer: true });
describeAccounts('etcd', { newer: true, tls: true });
describeAccounts('zookeeper');
