/** The SQL of statements.slow.test.ts that differs between the databases. */
export const dialects = {
  postgres: {
    lock: 'SELECT pg_advisory_lock(1)',
    tryLock: 'SELECT pg_try_advisory_lock(1)',
    unlock: 'SELECT pg_advisory_unlock(1)',
    checkingTrigger: `CREATE OR REPLACE FUNCTION only_one() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN ASSERT (SELECT count(*) FROM credit) = 1; RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER only_one AFTER INSERT ON credit INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION only_one();`,
    sleep: 'pg_sleep',
    sleepers: "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'",
    epoch: 'extract(epoch FROM clock_timestamp())',
    fixedClock: 'is_old(taken)',
    fixedClockSetup:
      "CREATE OR REPLACE FUNCTION is_old(t timestamptz) RETURNS boolean RETURN t < now() - interval '1 hour';",
    refusingTrigger: `CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE SQLSTATE 'X1234'; END $$;
      CREATE TRIGGER refuse BEFORE UPDATE ON stock FOR EACH ROW EXECUTE FUNCTION refuse();`,
  },
  mysql: {
    lock: "SELECT GET_LOCK('a', 600)",
    tryLock: "SELECT GET_LOCK('a', 0)",
    unlock: "SELECT RELEASE_LOCK('a')",
    checkingTrigger: `DELIMITER //
      CREATE TRIGGER only_one BEFORE INSERT ON credit FOR EACH ROW BEGIN
        DECLARE n int; SELECT count(*) INTO n FROM credit; IF n > 0 THEN SIGNAL SQLSTATE '45000'; END IF;
      END //`,
    sleep: 'sleep',
    sleepers: "SELECT 1 FROM information_schema.PROCESSLIST WHERE STATE = 'User sleep'",
    epoch: 'unix_timestamp()',
    fixedClock: 'taken < sysdate() - interval 1 hour',
    fixedClockSetup: '',
    refusingTrigger:
      "CREATE TRIGGER refuse BEFORE UPDATE ON stock FOR EACH ROW SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 30001;",
  },
};
