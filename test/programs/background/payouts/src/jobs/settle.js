const { pool, transaction } = require('../db');

async function credit(db, statement) {
  await db.query('INSERT INTO ledger (statement_id, amount_cents) VALUES ($1, $2)', [
    statement.id,
    statement.amount_cents,
  ]);
  await db.query('UPDATE sellers SET balance_cents = balance_cents + $2 WHERE id = $1', [
    statement.seller_id,
    statement.amount_cents,
  ]);
}

// The queue hands a job to one worker at a time, until the job expires.
module.exports = async function settle([job]) {
  const {
    rows: [statement],
  } = await pool.query('SELECT * FROM statements WHERE id = $1', [job.data.statementId]);
  if (statement.status !== 'open') return;

  await transaction(async (db) => {
    if (process.env.VARIANT === 'fixed') {
      const { rowCount } = await db.query(
        "UPDATE statements SET status = 'settled' WHERE id = $1 AND status = 'open'",
        [statement.id],
      );
      if (rowCount === 0) return;
    } else {
      await db.query("UPDATE statements SET status = 'settled' WHERE id = $1", [statement.id]);
    }
    await credit(db, statement);
  });
};
