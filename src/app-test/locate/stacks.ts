/** Parses the thread dumps of `py-spy` and `jcmd`, and finds the threads that wait in a driver. */
import type { WireRequest } from '../../chaos/proxy/wire.ts';

export type Runtime = 'python' | 'jvm';

export interface StackFrame {
  /** Python: the path of the file. JVM: the full name of the class. */
  readonly unit: string;
  readonly function: string;
  /** JVM: the name of the source file. Generated code has none. */
  readonly source?: string | undefined;
  readonly line?: number | undefined;
}

export interface ThreadStack {
  /** Unique among the processes of an instance. */
  readonly id: string;
  readonly runtime: Runtime;
  /** The frames of the thread, with the innermost first. */
  readonly frames: readonly StackFrame[];
}

export type RequestKind = 'sql' | 'http' | 'store';

export function kindOf({ sql, http }: WireRequest): RequestKind {
  if (sql !== undefined) return 'sql';
  return http === undefined ? 'store' : 'http';
}

/** Matched against `unit:function`. A driver in C has no frames, so the call of the ORM stands for it. */
const drivers: Readonly<Record<Runtime, Readonly<Record<RequestKind, RegExp>>>> = {
  python: {
    sql: /\/(?:psycopg|pg8000|pymysql|MySQLdb|mysql\/connector|mariadb)\/|\/django\/db\/backends\/.*:_(?:execute|executemany|commit|rollback)$|\/sqlalchemy\/.*:do_(?:execute\w*|commit|rollback)$|\/peewee\.py:execute_sql$/,
    http: /\/http\/client\.py:|\/httpcore\/_sync\//,
    store: /\/(?:redis|valkey|pymemcache|etcd3)\/|\/kazoo\/client\.py:/,
  },
  jvm: {
    sql: /^(?:org\.postgresql\.core|com\.mysql\.cj\.protocol|org\.mariadb\.jdbc)\./,
    http: /^(?:sun\.net\.www\.http\.HttpClient:|jdk\.internal\.net\.http\.HttpClientImpl:send$|okhttp3\..*RealCall:|org\.apache\.(?:hc|http)\..*HttpClient:execute$)/,
    store:
      /^(?:org\.redisson\.command\.|io\.lettuce\.core\..*:await|redis\.clients\.jedis\.Connection:|org\.apache\.zookeeper\.ClientCnxn:submitRequest$)/,
  },
};

/** Matches a thread that listens in a driver without having sent a request. */
const listener =
  /:(?:notifies|getNotifications)$|\/(?:redis|valkey)\/client\.py:(?:listen|get_message)$|JedisPubSub/;

/** Matches a thread that opens a connection for a pool. */
const connector =
  /HikariPool\$PoolEntryCreator:|\.Driver:connect$|\/psycopg_pool\/.*:_add_connection$/;

export function waitsInDriver({ runtime, frames }: ThreadStack, kind: RequestKind): boolean {
  const names = frames.map((frame) => `${frame.unit}:${frame.function}`);
  return (
    names.some((name) => drivers[runtime][kind].test(name)) &&
    !names.some((name) => listener.test(name) || connector.test(name))
  );
}

/** Reads the output of `py-spy dump --full-filenames` or of `jcmd PID Thread.print`. */
export function parseDump(runtime: Runtime, pid: number, dump: string): readonly ThreadStack[] {
  const [header, frameOf] =
    runtime === 'python' ? [/^Thread (\w+)/, pythonFrame] : [/^".*" #(\d+) /, jvmFrame];
  // The first line of a thread is not indented.
  return dump.split(/\n(?=\S)/).flatMap((block) => {
    const id = header.exec(block)?.[1];
    const frames = block.split('\n').flatMap((line) => frameOf(line) ?? []);
    return id === undefined ? [] : { id: `${pid}/${id}`, runtime, frames };
  });
}

function pythonFrame(text: string): StackFrame | undefined {
  const [, name, unit, line] = /^\s+(\S+) \((.+?)(?::(\d+))?\)$/.exec(text) ?? [];
  if (name === undefined || unit === undefined) return undefined;
  return { unit, function: name, line: Number(line) || undefined };
}

function jvmFrame(text: string): StackFrame | undefined {
  const [, unit, name, place = ''] = /^\s+at (\S+)\.([^.(]+)\((.*)\)$/.exec(text) ?? [];
  if (name === undefined || unit === undefined) return undefined;
  const [, source, line] = /([\w$-]+\.\w+)(?::(\d+))?$/.exec(place) ?? [];
  return { unit, function: name, source, line: Number(line) || undefined };
}
