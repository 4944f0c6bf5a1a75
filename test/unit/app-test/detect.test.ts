/** What `init --detect` concludes from the files of a project, before anything runs. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { templateFor } from '../../../src/app-test/detect/values.ts';
import { findAddresses } from '../../../src/app-test/detect/addresses.ts';
import { suggestedSteps, withOwnPort } from '../../../src/app-test/detect/commands.ts';
import { likelyInputs } from '../../../src/app-test/detect/inputs.ts';
import { readProject } from '../../../src/app-test/detect/project.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';

type Texts = Readonly<Record<string, string>>;

function projectOf(files: Texts, env: Texts = {}) {
  const folder = scratchFolder();
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return readProject(folder, env);
}

/** The value of each variable, if every server that can be started has its own name. */
function redirect(files: Texts, env: Texts = {}) {
  const { addresses } = findAddresses(projectOf(files, env), env, '');
  const channelOf = (server: string) =>
    /^(?:http:(.*)|(postgres|mysql|redis.*|etcd|zookeeper))$/.exec(server)?.slice(1).join('');
  return Object.fromEntries(
    addresses.map((one) => [one.variable, templateFor(one, channelOf(one.server))]),
  );
}

const postgresUrl = '${postgres.user}@${postgres.host}:${postgres.port}/${postgres.database}';

it.each([
  ['STORE=postgres://u:p@db/shop?sslmode=require', '${postgres.url}'],
  ['DB=postgresql+psycopg://u:p@db/shop', `postgresql+psycopg://${postgresUrl}`],
  ['DATABASE_URL=', `postgresql://${postgresUrl}`],
  ['DATABASE_URL=sqlite:///dev.db', `postgresql://${postgresUrl}`],
  ['DB_URL=jdbc:mysql://db:3306/shop', '${mysql.jdbcUrl}'],
  ['JDBC_URL=', '${postgres.jdbcUrl}'],
  ['DSN=u:p@tcp(db:3306)/shop', '${mysql.user}@tcp(${mysql.host}:${mysql.port})/${mysql.database}'],
  ['export CACHE="rediss://:p@cache:6380/2" # production', '${redis.url}/2'],
  ['CACHE_ADDR=cache:6379', '${redis.host}:${redis.port}'],
  ['CELERY_BROKER_URL=', '${redis.url}'],
  ['LOCK_URL=etcd3+https://a:1?ttl=5&password=x', 'etcd3+http://${etcd.host}:${etcd.port}?ttl=5'],
  ['ETCD_ENDPOINTS=a:2379,b:2379', '${etcd.hosts}'],
  ['ZK_HOSTS=a:2181', '${zookeeper.hosts}'],
  ['PAYMENT_API=https://key@pay.example.com/v1/', '${payment.url}/v1/'],
  ['HOOK_URL=https://hooks.example.com/T0AB1/x9Yz', '${hook.url}'],
  ['MONGO_URL=mongodb://u:p@db/shop', 'mongodb://127.0.0.1:${port.unused}/shop'],
  ['QUEUE=amqp://u:p@mq/', 'amqp://127.0.0.1:${port.unused}/'],
  ['EMAIL_HOST=smtp.example.com', 'unused.invalid'],
  ['REDIS_HOST=localhost', 'unused.invalid'],
  ['APP_PORT=3000\nAPP_URL=http://localhost:3000', undefined],
  ['PORT=3000\nDSN=postgres://db/shop', undefined],
  ['API_KEY=abc', undefined],
  ['DB_POOL_SIZE=5', undefined],
  ['REDIS_LOCK_NAME=orders', undefined],
  ['HOST=0.0.0.0', undefined],
  ['CORS_ORIGIN=http://localhost:3000', undefined],
])('replaces %s', (line, value) => {
  expect(redirect({ '.env': line })[/(\w+)=/.exec(line)?.[1] ?? '']).toBe(value);
});

const [host, port] = ['${redis-sentinel.host}', '${redis-sentinel.port}'];
const oneRedis = '${redis.host}:${redis.port}';

it.each([
  ['REDIS_SENTINELS=10.0.0.1:26379,10.0.0.2:26379', '${redis-sentinel.hosts}'],
  ['SENTINELS=a:5000, b:5000', '${redis-sentinel.hosts}'],
  ['REDIS_SENTINELS=a,b', '${redis-sentinel.hosts}'],
  ['WATCHERS=a:26379;b:26379', `${host}:${port}`],
  ['WATCHERS="[fd00::1]:26379 [fd00::2]:26379"', `${host}:${port}`],
  ['SENTINEL_2=b:5000', `${host}:${port}`],
  ['SENTINEL_HOST_2=b\nSENTINEL_PORT_2=5000', host],
  ['SENTINEL_PORT_2=5000\nSENTINEL_HOST_2=b', port],
  ['SENTINELS=["a:26379", "b:26379"]', `["${host}:${port}"]`],
  [
    'SENTINELS=[{"host":"a","port":1},{"host":"b","port":1}]',
    `[{"host":"${host}","port":${port}}]`,
  ],
  ['SENTINELS=[("a", 26379), ("b", 26379)]', `[("${host}", ${port})]`],
  ['BROKER=sentinel://:pw@a:26379/1;sentinel://:pw@b:26379/1', `sentinel://${host}:${port}/1`],
  [
    'STORE=redis+sentinel://a:1,b:1/main',
    `redis+sentinel://${host}:${port}/\${redis-sentinel.path}`,
  ],
  ['REDIS_MASTER=main\nREDIS_SENTINELS=a:26379', '${redis-sentinel.path}'],
  ['REDIS_CLUSTER_NODES=a:7000,b:7001', '${redis-cluster.hosts}'],
  ['REDLOCK_INSTANCES=a:7000,b:7001', oneRedis],
  ['LOCKS=["redis://a:1/2","redis://b:1/2"]', '["${redis.url}/2"]'],
  ['REDIS_PROXY=twemproxy:22121', oneRedis],
  ['COORDINATION=a:2181,b:2181/app', '${zookeeper.hosts}'],
  ['ZK_CONNECT=localhost:2181', '${zookeeper.hosts}'],
  ['ETCD_CLUSTER=["http://a:2379","http://b:2379"]', '["${etcd.url}"]'],
  ['READ_REPLICAS=a:5432,b:5432', '${postgres.host}:${postgres.port}'],
  ['KAFKA_BROKERS=a:9092,b:9092', '127.0.0.1:${port.unused}'],
  ['BACKENDS=10.0.0.1:7000,10.0.0.2:7000', '${backends.host}:${backends.port}'],
  ['REDIS_LOCK_KEY=order:1234', undefined],
  ['REDIS_SENTINEL_LIST=10.0.0.1,10.0.0.2', '${redis-sentinel.host}:${redis-sentinel.port}'],
  ['REDIS_USE_SENTINELS=no', undefined],
  ['APP_DOMAIN=localhost:3000', undefined],
  ['REDIS_IMAGE=redis:7', undefined],
  ['RUN_AT=12:30,18:30', undefined],
  ['GUNICORN_BIND=0.0.0.0:8000', undefined],
  ['REDIS_MASTER=main', undefined],
])('passes on no real server from %s', (line, value) => {
  expect(redirect({ '.env.example': line })[/(\w+)=/.exec(line)?.[1] ?? '']).toBe(value);
});

it.each<[string, Texts, Texts]>([
  ['SENTINELS', {}, { SENTINELS: 'a:26379,b:26379' }],
  ['SENTINELS', { 'a.js': "process.env.SENTINELS ?? 'a:26379,b:26379'" }, {}],
  [
    'SPRING_REDIS_SENTINEL_NODES',
    { 'application.yml': 'spring.redis.sentinel.nodes: [a:1, b:1]' },
    {},
  ],
])('replaces the list %s of %j and the environment %j', (name, files, env) => {
  expect(redirect(files, env)[name]).toBe('${redis-sentinel.hosts}');
});

const behavior =
  'allowMultiQueries=true&useAffectedRows=true&serverTimezone=Asia/Shanghai&socketTimeout=5&useReadAheadInput=false';
const access =
  'user=me&password=p&useSSL=true&enabledTLSProtocols=a&trustCertificateKeyStoreUrl=b&verifyServerCertificate=true&allowPublicKeyRetrieval=true&socketFactory=c';

it.each([
  [`jdbc:mysql://db/shop?${access}&${behavior}`, `\${mysql.jdbcUrl}&${behavior}`],
  [
    'jdbc:postgresql://db/shop?currentSchema=a&sslmode=require',
    '${postgres.jdbcUrl}&currentSchema=a',
  ],
  [
    'postgres://u:p?a=b@db/shop?host=/run&hostaddr=a&port=1&dbname=b&passfile=c&options=-c%20a%3Db',
    '${postgres.url}?options=-c%20a%3Db',
  ],
  ['mysql://db/shop?unix_socket=/a&ssl-ca=b&charset=utf8&loc={zone}', '${mysql.url}?charset=utf8'],
  [
    'u:p@tcp(db:3306)/shop?tls=true&parseTime=True&clientFoundRows=true',
    '${mysql.user}@tcp(${mysql.host}:${mysql.port})/${mysql.database}?parseTime=True&clientFoundRows=true',
  ],
  ['rediss://cache/2?ssl_cert_reqs=none&protocol=3', '${redis.url}/2?protocol=3'],
  ['sqlite:///dev.db?mode=ro', `postgresql://${postgresUrl}`],
  ['https://pay.example.com/v1?code=abc', '${db.url}/v1'],
])('keeps only the options of %s that change behavior', (url, value) => {
  expect(redirect({ '.env': `DB_URL=${url}` })['DB_URL']).toBe(value);
});

it("keeps the options of a variable that Spring's own one overrides", () => {
  const yaml = 'spring.datasource.url: ${DB_URL:jdbc:mysql://db/shop?useAffectedRows=true}';
  expect(redirect({ 'pom.xml': '', 'application.yml': yaml })).toMatchObject({
    SPRING_DATASOURCE_URL: '${mysql.jdbcUrl}&useAffectedRows=true',
  });
});

it.each([
  ['if os.getenv("STATSD_HOST"): send(os.environ["STATSD_HOST"])', undefined],
  ['start(os.environ.get("STATSD_HOST", None), os.getenv("STATSD_PORT", 8125))', undefined],
  ['const url = process.env.AMQP_URL ?? null', undefined],
  ['if host := os.Getenv("REDIS_HOST"); host != "" {', undefined],
  ['hook = os.getenv("HOOK_URL")\nif hook: post(hook)', undefined],
  ['os.getenv("STATSD_HOST", "localhost")', 'unused.invalid'],
  ['os.getenv("STATSD_HOST", DEFAULT_HOST)', 'unused.invalid'],
  ['process.env.STATSD_HOST || defaults.host', 'unused.invalid'],
  ['os.environ["SMTP_HOST"]', 'unused.invalid'],
  ['Redis(host=os.getenv("REDIS_HOST"))', 'unused.invalid'],
  ['if (!process.env.PAY_URL) throw new Error()', '${pay.url}'],
  ['if (process.env.PAY_URL === undefined) throw new Error()', '${pay.url}'],
  ['if (process.env.PAY_URL) use(); else call("https://pay.example.com")', '${pay.url}'],
])('sets the unset variable in %j to %s', (code, value) => {
  expect(redirect({ 'job.py': code })[/[A-Z]+_(?:HOST|URL)/.exec(code)?.[0] ?? '']).toBe(value);
});

it('finds the variables that only the code names', () => {
  const files = {
    'shop/settings.py': `ENGINE = "django.db.backends.mysql"
      HOST, PORT = os.environ.get("DB_HOST", "localhost"), int(os.getenv('DB_PORT', 3306))
      NAME, PASSWORD = env("MYSQL_DATABASE"), config("DB_PASS", default="x")`,
    'mail.js': "const { SMTP_HOST, SMTP_PORT } = process.env; process.env.LOCKS || 'redis://cache'",
  };
  expect(redirect(files)).toMatchObject({
    DB_HOST: '${mysql.host}',
    DB_PORT: '${mysql.port}',
    DB_PASS: '${mysql.password}',
    MYSQL_DATABASE: '${mysql.database}',
    SMTP_PORT: '${port.unused}',
    LOCKS: '${redis.url}',
  });
});

it('overrides the properties and the placeholders of Spring', () => {
  const files = {
    'pom.xml': 'postgresql',
    'src/main/resources/application.yml':
      'app:\n  lock-server: redis://localhost:6379\n  mail: ${MAIL_URL:http://mail}',
    'src/main/resources/application-dev.properties':
      'spring.flyway.url=jdbc:postgresql://db/shop\nspring.flyway.user=me\nspring.data.redis.host=localhost',
  };
  expect(redirect(files)).toMatchObject({
    APP_LOCKSERVER: '${redis.url}',
    MAIL_URL: '${mail.url}',
    SPRING_FLYWAY_URL: '${postgres.jdbcUrl}',
    SPRING_FLYWAY_USER: '${postgres.user}',
    SPRING_DATASOURCE_URL: '${postgres.jdbcUrl}',
    SPRING_DATA_REDIS_HOST: '${redis.host}',
    SPRING_DATA_REDIS_PORT: '${redis.port}',
  });
});

it("replaces the addresses in Compose and in the environment, but not a server's own settings", () => {
  const compose = `x-env: &env { LOCKS: 'redis://cache:\${CACHE_PORT:-6379}' }
services:
  db: { image: 'postgres:16', environment: [POSTGRES_USER=shop] }
  web: { build: ., environment: { <<: *env } }
  worker: { build: ., environment: ['REPORTS=postgres://db/reports'] }`;
  const env = { LEGACY_DB_HOST: 'db', LEGACY_DB_PORT: '5432', DOCS_URL: 'http://docs' };
  const values = redirect({ 'compose.yaml': compose }, env);
  expect(values).toMatchObject({
    LOCKS: '${redis.url}',
    REPORTS: '${postgres.url}',
    LEGACY_DB_PORT: '${postgres.port}',
  });
  expect([values.POSTGRES_USER, values.DOCS_URL]).toEqual([undefined, undefined]);
});

it.each([
  ['python manage.py runserver', 'python manage.py runserver 127.0.0.1:${port} --noreload'],
  ['python manage.py runserver 8000', 'python manage.py runserver --noreload ${port}'],
  ['gunicorn -w 2 -b 0.0.0.0:8000 shop.wsgi:app', 'gunicorn -w 2 -b 0.0.0.0:${port} shop.wsgi:app'],
  ['gunicorn --bind=127.0.0.1:$PORT a', 'gunicorn --bind=127.0.0.1:${port} a'],
  ['java -jar a.jar --server.port=8080', 'java -jar a.jar --server.port=${port}'],
  ['job --retries 10 ${HOME}', 'job --retries 10 $${HOME}'],
])('gives %s its own port', (command, expected) => {
  expect(withOwnPort(command.split(' '))).toEqual(expected.split(' '));
  expect(withOwnPort([command])).toEqual([expected]);
});

it('offers migrations before seeds', () => {
  const files = { 'manage.py': '', 'shop/management/commands/seed_demo.py': '', 'db/seed.sql': '' };
  expect(suggestedSteps(projectOf(files), ['.venv/bin/gunicorn'])).toEqual([
    '.venv/bin/python3 manage.py migrate',
    '.venv/bin/python3 manage.py seed_demo',
    'db/seed.sql',
  ]);
});

it.each([
  [
    'manage.py shop/migrations/0001.py cart/migrations/0001.py shop/settings.py seed.py requirements.txt',
    ['python manage.py migrate', 'python seed.py'],
    ['*/migrations', 'seed.py', 'requirements.txt', 'shop/settings.py'],
  ],
  [
    'bin/rails db/migrate/1.rb db/schema.rb db/seeds.rb Gemfile.lock',
    ['bin/rails db:schema:load db:seed'],
    ['db/schema.rb', 'db/migrate', 'db/seeds.rb', 'Gemfile.lock'],
  ],
  ['fill.js schema.sql', ['schema.sql', 'node ./fill.js'], ['fill.js']],
  // The migrations are those of a library, or the command's source is unknown.
  ['manage.py seed.py', ['python manage.py migrate', 'python seed.py'], undefined],
  [
    'manage.py shop/migrations/1.py',
    ['python manage.py migrate', 'python manage.py demo'],
    undefined,
  ],
  ['schema.sql', ['schema.sql'], undefined],
])('finds the inputs of the setup among %s', (paths, steps, inputs) => {
  const files = Object.fromEntries(paths.split(' ').map((path) => [path, '']));
  expect(likelyInputs(projectOf(files), steps)?.sort()).toEqual(inputs?.sort());
});

it.each(['${PGHOST:?} ${PGPORT:?unset}', '${PGHOST:+-h} ${PGPORT%/}', '${PGHOST?} ${PGPORT#:}'])(
  'takes no default from %s',
  (text) => {
    expect(redirect({ 'seed.sh': `psql ${text}` })).toMatchObject({
      PGHOST: '${postgres.host}',
      PGPORT: '${postgres.port}',
    });
  },
);

it.each([
  ['mysql', 'CREATE TABLE `t` (`n` int) ENGINE=InnoDB;'],
  ['postgres', 'CREATE TABLE t (n jsonb);'],
])('chooses %s for the setup %s', (server, script) => {
  const { addresses } = findAddresses(
    projectOf({}),
    {},
    server === 'mysql' ? 'psql' : 'mysql',
    script,
  );
  expect(addresses.find(({ variable }) => variable === 'DATABASE_URL')?.server).toBe(server);
});

it('does not read the libraries that pip has installed into the project', () => {
  const { texts } = projectOf({
    'lib/job.py': '',
    'lib/redis/sentinel.py': "Sentinel([('localhost', 26379)])",
    'lib/redis-5.2.1.dist-info/RECORD': 'redis/sentinel.py,sha256=x,32\n',
  });
  expect([...texts.keys()]).toEqual(['lib/job.py']);
});

const orderJob = {
  'pom.xml': 'redisson postgresql',
  'src/Job.java': 'class Job {}',
  '.env.example': 'REDIS_SENTINELS=a:26379\nREDIS_PASSWORD=\nJDBC_URL=jdbc:postgresql://db/shop',
};

function jvmVariables(files: Texts, commands = 'java -jar job.jar') {
  const { addresses } = findAddresses(projectOf(files), {}, commands);
  const channelOf = (server: string) => (server === 'redis-sentinel' ? 'lock' : 'db');
  return Object.fromEntries(
    addresses.map((one) => [one.variable, templateFor(one, channelOf(one.server))]),
  );
}

it("gives a plain Java job its own variables with the lock's account, and none of Spring", () => {
  expect(Object.keys(jvmVariables(orderJob)).join()).not.toContain('SPRING');
  expect(jvmVariables(orderJob)).toMatchObject({
    JDBC_URL: '${db.jdbcUrl}',
    REDIS_SENTINELS: '${lock.hosts}',
    REDIS_PASSWORD: '${lock.password}',
  });
});

it.each([
  ['SPRING_DATASOURCE_URL', { 'pom.xml': 'spring-boot postgresql' }, undefined],
  ['PGHOST', {}, 'java -jar job.jar\npsql -f seed.sql'],
  ['REDIS_URL', { '.env.example': '' }, undefined],
])('keeps %s if a library or a step may read it', (name, files, commands) => {
  expect(jvmVariables({ ...orderJob, ...files }, commands)).toHaveProperty(name);
});
