/** Reduces a stack to the application's own frames. */
import type { CodeFrame } from '../../chaos/model/violation.ts';
import type { SourceTree } from './source-tree.ts';
import type { StackFrame, ThreadStack } from './stacks.ts';

const maxFrames = 6;

/** Drivers, ORMs, servers, frameworks and tracers. Any other installed package may be the application. */
const pythonLibraries = `
  _?psycopg\\w* pg8000 pymysql MySQLdb mysql mariadb redis valkey django_redis pymemcache etcd3 kazoo
  requests urllib3 httpx httpcore grpc django rest_framework ninja sqlalchemy\\w* sqlmodel peewee flask\\w*
  wtforms werkzeug fastapi starlette anyio asgiref pyramid tornado gunicorn uvicorn waitress gevent eventlet
  celery billiard kombu rq dramatiq apscheduler click whitenoise tenacity wrapt sentry_sdk ddtrace
  newrelic opentelemetry google/cloud/sqlcommenter`;
const pythonInfrastructure = new RegExp(
  [
    String.raw`-packages/(?:${pythonLibraries.trim().split(/\s+/).join('|')})(?:/|\.py$)`,
    String.raw`/lib(?:64)?/python3[\w.]*/(?!(?:site|dist)-packages/)`,
    // Frozen modules, and the launchers of servers.
    String.raw`^<|/bin/[^/.]+$|(?:^|/)manage\.py$`,
  ].join('|'),
);

const jvmInfrastructure =
  /^(?:javax?|jakarta|jdk|sun|com\.sun|kotlinx?|scala|groovy|okhttp3|feign|reactor|redis\.clients|net\.(?:bytebuddy|javacrumbs)|com\.(?:mysql|zaxxer|google|baomidou|alibaba\.druid)|io\.(?:netty|lettuce|micrometer|micronaut|quarkus|vertx|undertow|agroal|opentelemetry|ktor)|org\.(?:springframework|hibernate|apache|eclipse|postgresql|mariadb|redisson|jooq|jdbi|mybatis|jboss|glassfish|aspectj|quartz|jetbrains))\./;
const jvmProxy = /\$\$|\$Proxy\d|\$HibernateProxy|_(?:ClientProxy|Subclass)$/;

/** The application's own frames, with the innermost first. */
export function ownFrames(
  { runtime, frames }: ThreadStack,
  project: SourceTree,
): readonly CodeFrame[] {
  const own = runtime === 'python' ? pythonFrames(frames, project) : jvmFrames(frames, project);
  return own.slice(0, maxFrames);
}

function pythonFrames(frames: readonly StackFrame[], project: SourceTree): readonly CodeFrame[] {
  return frames
    .filter(({ unit }) => !pythonInfrastructure.test(unit))
    .map(({ unit, line, function: name }) => ({ ...project.placeOf(unit), line, function: name }));
}

function jvmFrames(frames: readonly StackFrame[], project: SourceTree): readonly CodeFrame[] {
  const written = frames.flatMap((frame) => {
    const { unit, source, line } = frame;
    if (source === undefined || jvmProxy.test(unit)) return [];
    const file = [...unit.split('.').slice(0, -1), source].join('/');
    const place = project.findJvmSource(file);
    if (place === undefined && jvmInfrastructure.test(unit)) return [];
    return { file, ...place, line, function: methodOf(frame) };
  });
  const inProject = written.filter((frame) => frame.repositoryPath !== undefined);
  if (inProject.length > 0) return inProject;
  return written.length > 0 ? written : frames.flatMap((frame) => proxiedMethod(frame, project));
}

/** Spring's proxy commits after the method has returned, so only the proxy is on the stack of a COMMIT. */
function proxiedMethod(frame: StackFrame, project: SourceTree): readonly CodeFrame[] {
  const [name = '', proxy] = frame.unit.split(/\$\$(?=\w*CGLIB)/);
  if (proxy === undefined || frame.unit.includes('FastClass')) return [];
  const path = name.replace(/\$.*/, '').replaceAll('.', '/');
  const place = project.findJvmSource(`${path}.java`, `${path}.kt`);
  const method = methodOf({ ...frame, unit: name });
  return place === undefined ? [] : [{ ...place, function: `the proxy of ${method}` }];
}

function methodOf({ unit, function: name }: StackFrame): string {
  return `${unit.slice(unit.lastIndexOf('.') + 1)}.${name}`;
}
