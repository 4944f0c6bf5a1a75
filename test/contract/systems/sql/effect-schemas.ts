/** Generates schemas in which side effects are attached to the claimed row `exports:3`. */
import fc from 'fast-check';
import type { RowEdit } from '../../../../src/locks/model/row.ts';

export type Flavor = 'postgres' | 'mariadb' | 'mysql';

const action = fc.constantFrom('CASCADE', 'CASCADE', 'CASCADE', 'SET NULL', 'SET NULL', 'RESTRICT');
const rarely = fc.constantFrom(false, false, false, true);

const child = fc.record({
  /** Selects `exports` or an earlier child. */
  parent: fc.nat(5),
  refersTo: fc.constantFrom('id', 'locked_by', 'id, locked_by'),
  onDelete: action,
  onUpdate: action,
  rows: fc.constantFrom(0, 1, 3),
  isInOtherSchema: rarely,
});

const hook = fc.record({
  table: fc.nat(5),
  event: fc.constantFrom('INSERT', 'UPDATE', 'DELETE'),
  timing: fc.constantFrom('BEFORE', 'AFTER'),
  /** Only PostgreSQL has the last three. */
  form: fc.constantFrom('row', 'row', 'statement', 'rule', 'column'),
  deletes: rarely,
});

const payloads = {
  postgres: [
    ['real', '1234567.875'],
    ['float8', '0.1::float8 + 0.2'],
    ['float8', "'NaN'"],
    ['numeric(30, 10)', '12345678901234567890.0123456789'],
    ['bytea', "'\\x00ff5c27'"],
    ['json', `'{"b":  1, "a": 2.50}'`],
    ['text[]', `ARRAY['a,b', NULL, '"']`],
    ['interval', "'1 mon -2 days 0.000003 s'"],
    ['char(6)', "'é😀 '"],
    ['bit(5)', "B'00101'"],
    ['point', "'(1.5,2)'"],
  ],
  mysql: [
    ['float', '1234567.875'],
    ['float', '0.1'],
    ['float(9, 2)', '16777.21'],
    ['double', '0.1e0 + 0.2e0'],
    ['decimal(30, 10)', '12345678901234567890.0123456789'],
    ['varbinary(9)', "X'00ff5c27'"],
    ['json', `'{"b":  1, "a": 2.5}'`],
    ['bit(64)', '18446744073709551615'],
    ["set('a', 'b')", "'a,b'"],
    ['time(6)', "'-100:00:00.000003'"],
    ['varchar(6) CHARACTER SET latin1', "'é '"],
    ['point', 'POINT(1.5, 2)'],
  ],
};

const layouts = {
  postgres: ['plain', 'plain', 'keyless', 'partitioned', 'moving', 'inherited'],
  mariadb: ['plain', 'plain', 'plain', 'keyless', 'moving', 'versioned'],
  mysql: ['plain', 'plain', 'plain', 'keyless', 'moving'],
} as const;

export function schemaSpec(flavor: Flavor) {
  return (
    fc
      .record({
        flavor: fc.constant(flavor),
        layout: fc.constantFrom(...layouts[flavor]),
        deletes: fc.boolean(),
        payloads: fc.subarray(payloads[flavor === 'postgres' ? 'postgres' : 'mysql'], {
          maxLength: 4,
        }),
        hasGenerated: fc.boolean(),
        hasAutoUpdated: fc.boolean(),
        refersToItself: rarely,
        children: fc.array(child, { maxLength: 4 }),
        hooks: fc.oneof(fc.array(hook, { maxLength: 0 }), fc.array(hook, { maxLength: 3 })),
      })
      // MySQL cannot partition a table that has a spatial column.
      .filter(
        (spec) => spec.layout !== 'moving' || spec.payloads.every(([type]) => type !== 'point'),
      )
  );
}

export type SchemaSpec = ReturnType<typeof schemaSpec> extends fc.Arbitrary<infer T> ? T : never;

export function editOf({ deletes, payloads: columns }: SchemaSpec): RowEdit {
  const cleared = columns.map((_, at) => `p${at}=NULL`);
  return {
    deletes,
    set: deletes ? [] : ['status=queued', 'locked_by=NULL', 'locked_at=NULL', ...cleared],
  };
}

/** The hook `hook_N` writes only to the table `hook_N_log`. The second schema is `archive`. */
export function statementsOf(spec: SchemaSpec): readonly string[] {
  const children = childTables(spec);
  const tables = ['exports', rowTable(spec), ...children.map(({ name }) => name)];
  return [
    ...exportsTable(spec),
    ...exportsRows(spec),
    ...children.flatMap(({ statements }) => statements),
    ...spec.hooks.flatMap((one, at) =>
      hookStatements(spec, one, `hook_${at}`, tables[one.table % tables.length] ?? ''),
    ),
  ];
}

/** The table that stores the claimed row, and to which foreign keys can refer. */
function rowTable({ flavor, layout }: SchemaSpec) {
  return flavor === 'postgres' && (layout === 'moving' || layout === 'inherited')
    ? 'exports_a'
    : 'exports';
}

const uniqueKeys = 'PRIMARY KEY (id), UNIQUE (locked_by), UNIQUE (id, locked_by)';

function exportsTable(spec: SchemaSpec) {
  const isPostgres = spec.flavor === 'postgres';
  const columns = [
    'id varchar(9) NOT NULL, status varchar(9) NOT NULL, locked_by varchar(9), retry_of varchar(9)',
    `locked_at ${isPostgres ? 'timestamptz' : 'timestamp(6) NULL'}`,
    ...spec.payloads.map(([type], at) => `p${at} ${type}`),
    ...(spec.hasGenerated ? ['letters int GENERATED ALWAYS AS (length(status)) STORED'] : []),
    ...(spec.hasAutoUpdated && !isPostgres
      ? ["seen datetime DEFAULT '2020-01-01' ON UPDATE CURRENT_TIMESTAMP"]
      : []),
  ].join(', ');
  const table = `CREATE TABLE exports (${columns}`;
  const selfReference = spec.refersToItself
    ? ', FOREIGN KEY (retry_of) REFERENCES exports (id) ON DELETE CASCADE'
    : '';
  const rest = 'CREATE TABLE exports_b PARTITION OF exports DEFAULT';
  return {
    plain: [`${table}, ${uniqueKeys}${selfReference})`],
    keyless: [`${table})`],
    versioned: [`${table}, ${uniqueKeys}) WITH SYSTEM VERSIONING`],
    partitioned: [
      `${table}, PRIMARY KEY (id), UNIQUE (id, locked_by)) PARTITION BY LIST (id)`,
      "CREATE TABLE exports_a PARTITION OF exports FOR VALUES IN ('3')",
      rest,
    ],
    moving: isPostgres
      ? [
          `${table}) PARTITION BY LIST (lower(status))`,
          `CREATE TABLE exports_a PARTITION OF exports (${uniqueKeys}) FOR VALUES IN ('running')`,
          rest,
        ]
      : [`${table}) PARTITION BY KEY (status) PARTITIONS 3`],
    inherited: [
      `${table}, PRIMARY KEY (id))`,
      `CREATE TABLE exports_a (extra int DEFAULT 7, ${uniqueKeys}) INHERITS (exports)`,
    ],
  }[spec.layout];
}

function exportsRows(spec: SchemaSpec) {
  const columns = ['id, status, locked_by, locked_at', ...spec.payloads.map((_, at) => `p${at}`)];
  const claimed = (id: number) =>
    [
      `'${id}', 'running', 'w${id}', '2020-01-01 10:00:00.123456'`,
      ...spec.payloads.map(([, value]) => value),
    ].join(', ');
  return [
    `INSERT INTO ${rowTable(spec)} (${columns.join(', ')}) VALUES (${claimed(3)}), (${claimed(4)})`,
    "INSERT INTO exports (id, status, retry_of) VALUES ('1', 'done', '3'), ('2', 'queued', '1')",
  ];
}

/** Each has rows that descend from the claimed row, and one that descends from its neighbor, `4`. */
function childTables(spec: SchemaSpec) {
  if (spec.layout === 'keyless' || (spec.layout === 'moving' && spec.flavor !== 'postgres'))
    return [];
  const tables = [{ name: rowTable(spec), rows: 1, statements: [] as string[] }];
  for (const [at, one] of spec.children.entries()) {
    const parent = tables[one.parent % tables.length] ?? { name: '', rows: 0 };
    const name = `${one.isInOtherSchema ? 'archive.' : ''}child_${at}`;
    const rows = parent.rows === 0 ? 0 : one.rows;
    const refersTo =
      spec.layout === 'partitioned' && one.refersTo === 'locked_by' ? 'id' : one.refersTo;
    const parentName =
      parent.name.includes('.') || spec.flavor === 'postgres'
        ? parent.name
        : `effects.${parent.name}`;
    const values = ["('4', '4', 'w4')", "('3', '3', 'w3')", "('5', '3', NULL)", "('6', '3', NULL)"];
    const statements = [
      `CREATE TABLE ${name} (id varchar(9), parent_id varchar(9), locked_by varchar(9), ${uniqueKeys},
        FOREIGN KEY (${refersTo.replace('id', 'parent_id')}) REFERENCES ${parentName} (${refersTo})
        ON DELETE ${one.onDelete} ON UPDATE ${one.onUpdate})`,
      `INSERT INTO ${name} VALUES ${values.slice(0, rows + 1).join(', ')}`,
    ];
    tables.push({ name, rows, statements });
  }
  return tables.slice(1);
}

function hookStatements(
  { flavor }: SchemaSpec,
  { event, timing, form, deletes }: SchemaSpec['hooks'][number],
  name: string,
  table: string,
) {
  const log = `${flavor === 'postgres' ? '' : 'effects.'}${name}_log`;
  const body = deletes ? `DELETE FROM ${log}` : `INSERT INTO ${log} VALUES (2)`;
  const setup = [`CREATE TABLE ${log} (n int)`, `INSERT INTO ${log} VALUES (1)`];
  if (flavor !== 'postgres')
    return [
      ...setup,
      `CREATE TRIGGER ${table.replace(/\w+$/, name)} ${timing} ${event} ON ${table} FOR EACH ROW ${body}`,
    ];
  if (form === 'rule')
    return [...setup, `CREATE RULE ${name} AS ON ${event} TO ${table} DO ALSO ${body}`];
  const columns = form === 'column' && event === 'UPDATE' ? 'OF locked_by' : '';
  return [
    ...setup,
    `CREATE FUNCTION ${name}() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN ${body}; RETURN COALESCE(NEW, OLD); END'`,
    `CREATE TRIGGER ${name} ${timing} ${event} ${columns} ON ${table} FOR EACH ${form === 'statement' ? 'STATEMENT' : 'ROW'} EXECUTE FUNCTION ${name}()`,
  ];
}
