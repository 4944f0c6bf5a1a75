/** The tables of a shop that has no locks, but many columns that lock libraries also use. */

const types: readonly (readonly [RegExp, string, string])[] = [
  [/^(?:id|index|version|attempts)$|_id$/, 'int', '1'],
  [/^expiration$/, 'bigint', '4102444800'],
  [/^(?:is_.*|picked)$/, 'int', '1'],
  [/^locked$/, 'boolean', 'TRUE'],
  [/_at$|_until$|_date$|_after$|granted$|heartbeat$/, 'timestamp NULL', "'2037-01-01 00:00:00'"],
  [/./, 'varchar(100)', "'alice'"],
];

const audit = 'created_at created_by updated_at updated_by version';

/** Each has all columns of a built-in convention. The value is the name that its row would have. */
export const lookalikes: Readonly<Record<string, readonly [columns: string, lock: string]>> = {
  ip_blocklist: ['key owner expiration reason', 'ip_blocklist:alice'],
  blocked_domains: ['key owner expiration', 'blocked_domains:alice'],
  login_lockouts: ['key owner expiration attempts', 'login_lockouts:alice'],
  account_locks: ['key owner expiration', 'account_locks:alice'],
  price_locks: [`id key owner expiration price ${audit}`, 'price_locks:alice'],
  accounts: ['id name email locked_at locked_by lock_until', 'accounts:alice'],
  bans: ['name locked_at locked_by lock_until', 'bans:alice'],
  documents: [`id name body locked_at locked_by lock_until ${audit}`, 'documents:alice'],
  fiscal_periods: ['id title locked lockedby lockgranted', 'fiscal_periods'],
  door_lock: ['index is_locked room', 'door_lock'],
  region_block: ['region lock_key client_id created_date', 'region_block:alice/alice'],
  smart_lock: ['id region lock_key client_id expired_after battery', 'smart_lock:alice/alice'],
  pick_lists: [
    'task_name task_instance picked picked_by last_heartbeat version shelf',
    'pick_lists:alice/alice',
  ],
};

const others: Readonly<Record<string, string>> = {
  users: 'id name email locked_at failed_attempts unlock_token',
  sessions: 'id user_id ip_address payload expiration',
  cache: 'key value expiration',
  api_keys: 'key owner expiration scope',
  password_resets: 'email token expires_at',
  threads: 'id title is_locked locked_by',
  leases: 'id tenant owner starts_at ends_at',
  devices: 'id name owner last_heartbeat',
  timesheets: 'id user_id locked clock_in_at',
  audit_log: 'id actor action locked_by created_at',
  ...Object.fromEntries(
    `orders order_items products categories brands prices stock warehouses shipments carriers returns refunds
    invoices payments coupons carts addresses countries reviews tags roles permissions teams invitations
    notifications webhooks files pages`
      .split(/\s+/)
      .map((name) => [name, `id name owner ${audit}`]),
  ),
};

/** Creates the tables, with one row each. */
export function lockFreeSchema(quote: string): readonly string[] {
  const tables = [
    ...Object.entries(lookalikes).map(([name, [columns]]) => [name, columns]),
    ...Object.entries(others),
  ];
  return tables.map(([name = '', list = '']) => {
    const columns = list.split(' ').map((column) => {
      const [, type = '', value = ''] = types.find(([pattern]) => pattern.test(column)) ?? [];
      return { definition: `${quote}${column}${quote} ${type}`, value };
    });
    return `CREATE TABLE ${name} (${columns.map(({ definition }) => definition).join(', ')});
      INSERT INTO ${name} VALUES (${columns.map(({ value }) => value).join(', ')})`;
  });
}
