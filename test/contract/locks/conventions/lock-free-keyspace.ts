/** Invented application data with no locks in it, modeled on common key naming schemes. */

const names = (text: string): readonly string[] => text.trim().split(/\s+/);
const uuid = '7ad81cb1-94c7-4371-9fe1-05849cad3f8e';

/** Values that have the shape of some library's owner token. */
export const tokens: readonly string[] = [
  uuid,
  '1B2M2Y8AsgTpgAmY7PhCfg==',
  'Xk3_9aQzL0pW7vBn2MdT4g',
  'Xk3_9aQzL0pW7vBn2MdT4g|user=7',
  '5f1d3a2ab0c211eea1b20242ac120002',
  '9fceb02d0ae598e95dc970b74767f19372d61af8',
  'aB3dE5fG7hI9jK1L',
  'avatar_7_d41d8cd98f00b204e9800998ecf8427e',
];
export const plainValues: readonly string[] = [
  'Weekly',
  '12',
  'true',
  '{"a":1}',
  '2026-01-02T03:04:05Z',
];

/** Not locks, regardless of value, unless they expire like a lease. */
export const ordinaryNames = names(`
  release:current releases:v2:notes app:prerelease pressRelease:9 RELEASE_CHANNEL film:3:released
  blocklist:ip:203.0.113.9 user:7:blocked eth:latestblock blockchain:height cms:block:footer
  adblock:rules ipblock:10 BlockedUsers:4 roadblock:2 unblock:queue nonblocking:io disk:badblocks
  clock:offset wallclock:skew gpu:overclock employee:3:clockIn vector_clock:a CLOCK_DRIFT
  leaderboard:title game:leaderboards:eu cheerleader:4 leaderless:mode teamleader:2
  achievement:9:unlocked levelUnlocks:3 phone:autounlock login:lockout:ann locksmith:12
  region:lockdown theme:lockscreen book:sherlock class:warlock plant:hemlock product:padlock
  traffic:gridlock db:deadlocks farm:flock:3 artist:pollock shop:locket i18n:please_wait
  flat:sublease:2 property:leasehold vendor:lockheed author:locke
  user:7:avatar order:9:payment feature:checkout device:4:push tenant:acme:plan schema:revision
  app-cache-motd laravel_cache:settings :1:views.home celery-task-meta-7 stat:processed
  bull:mail:id flipper:search spring:config:active geo:city:berlin {user:7}:referrer
`);

/** Not locks, regardless of value and TTL. */
export const credentialNames = names(`
  file:7:md5 apikey:7 user:7:unlock_token session:41 sess:abc csrf:7 oauth:state:9 nonce:3
  etag:home password_reset:7 refreshToken:7 email:verify:7 invite:9 idempotency:pay:3
  upload:3:checksum webhook:secret magic-link:7 request_id:5 app-cache-otp:7 feed:cursor:2
  accesstoken:7 sessionid:7
`);

/** Not locks, unless the value looks like a holder. */
export const ambiguousNames = names(`
  team:7:leader guild:leaders race:3:leaderName car:4:lease leases:2026:total dhcp:lease:7
  user:7:locked thread:9:isLocked account:7:locked_until gym:locker:12 account:7:lock_reason
  config:lock_timeout post:3:lockVersion metrics:mutex_wait repo:yarn.lock repo:package-lock.json
  home:door_lock settings:screenLock assets:lock.svg city:lockport stats:locks:acquired
  feature:optimistic_locking rate_lock_expiry:7
`);

/** Redis commands for other types. */
export const collections: readonly (readonly [string, string, ...string[]])[] = [
  ['HSET', 'cart:7', 'sku-red:12', '2'],
  ['HSET', 'ratelimit:7', 'api-v2:1796181887', '9'],
  ['HSET', 'account:7:LOCKED', 'reason', 'fraud'],
  ['HSET', 'file:7', 'mode', 'read'],
  ['ZADD', '{orders}:timeout', '4102444800000', 'order-7'],
  ['ZADD', 'leaderboard', '10', 'ann'],
  ['SADD', 'article.readers', 'ann'],
  ['RPUSH', 'queue:releases', uuid],
];

export const registrations = names(`
  /services/api/10.0.0.7:80 /cluster/members/a /discovery/web/1 /presence/ann /billing/10.0.0.8:9000
`);

/** Locks with any owner value, even without a TTL. */
export const lockNames = names(`
  orderLock:9 joblock UserCache~lock SINGLETONLOCK_2031 5d41/lockfiles/2031 dblock synclock runlock
  DBLock lockorder:7 release:lock block_lock:9 blocklock app:lock:status redlock:a rwlock:a
  cron.mutex deployMutex scheduler:leader shard:3:lease storelease leadership:eu task:9:locked
  lockdownload:7 lockoutbox funclock:a
`);
