/** A faulty and a fixed route for each anomaly in docs/reference/fixing-violations.md, with Sequelize. */
import { Redis } from 'ioredis';
import { DataTypes, literal, Sequelize, Transaction } from 'sequelize';
import { render, sendReceipt, serve } from '../serve.js';

const { BOOLEAN, INTEGER, STRING } = DataTypes;
const cache = new Redis(process.env.CACHE_URL, { lazyConnect: true });
const sequelize = new Sequelize(process.env.DB_URL, {
  logging: false,
  define: { freezeTableName: true, timestamps: false, underscored: true },
});

const Product = sequelize.define('product', { stock: INTEGER, reviews: INTEGER });
const Purchase = sequelize.define('purchase', { email: STRING });
const Review = sequelize.define('review', { productId: INTEGER });
const Subscriber = sequelize.define('subscriber', { email: STRING });
const Seat = sequelize.define('seat', { email: STRING });
const Shift = sequelize.define('shift', {});
const Doctor = sequelize.define('doctor', { shiftId: INTEGER, onCall: BOOLEAN });
const Account = sequelize.define('account', { balance: INTEGER });
const Article = sequelize.define('article', { title: STRING, version: INTEGER });

const faulty = {
  async restock({ id }) {
    const product = await Product.findByPk(id);
    await product.update({ stock: product.stock + 5 });
  },
  async subscribe({ email }) {
    if ((await Subscriber.findOne({ where: { email } })) === null)
      await Subscriber.create({ email });
  },
  async book({ id, email }) {
    const seat = await Seat.findByPk(id);
    if (seat.email !== null) return false;
    await seat.update({ email });
    return true;
  },
  async leave({ id, shift }) {
    await sequelize.transaction(async (transaction) => {
      const doctors = await Doctor.count({ where: { shiftId: shift, onCall: true }, transaction });
      if (doctors > 1) await Doctor.update({ onCall: false }, { where: { id }, transaction });
    });
  },
  async total() {
    const first = await Account.findByPk(1);
    const second = await Account.findByPk(2);
    return first.balance + second.balance;
  },
  async page({ id }) {
    return cached(`page:${id}`, async () => render(await Article.findByPk(id)));
  },
  async rename({ id, title }) {
    await Article.update({ title }, { where: { id } });
    await cache.del(`page:${id}`);
  },
  async buy({ id, email }) {
    if ((await Product.findByPk(id)).stock === 0) return false;
    await sequelize.transaction(async (transaction) => {
      await Purchase.create({ email }, { transaction });
      await sendReceipt(email);
      await Product.decrement('stock', { where: { id }, transaction });
    });
    return true;
  },
  async transfer({ source, target }) {
    await sequelize.transaction(async (transaction) => {
      await Account.decrement({ balance: 10 }, { where: { id: source }, transaction });
      await Account.increment({ balance: 10 }, { where: { id: target }, transaction });
    });
  },
  async review({ id }) {
    await sequelize.transaction(async (transaction) => {
      await Review.create({ productId: id }, { transaction });
      await Product.increment('reviews', { where: { id }, transaction });
    });
  },
};

const fixed = {
  async restock({ id }) {
    await Product.increment({ stock: 5 }, { where: { id } });
  },
  async subscribe({ email }) {
    await Subscriber.findCreateFind({ where: { email } });
  },
  async book({ id, email }) {
    const [count] = await Seat.update({ email }, { where: { id, email: null } });
    return count === 1;
  },
  async leave({ id, shift }) {
    await sequelize.transaction(async (transaction) => {
      await Shift.findByPk(shift, { lock: true, transaction });
      const doctors = await Doctor.count({ where: { shiftId: shift, onCall: true }, transaction });
      if (doctors > 1) await Doctor.update({ onCall: false }, { where: { id }, transaction });
    });
  },
  async total() {
    const isolationLevel = Transaction.ISOLATION_LEVELS.REPEATABLE_READ;
    return sequelize.transaction({ isolationLevel }, async (transaction) => {
      const first = await Account.findByPk(1, { transaction });
      const second = await Account.findByPk(2, { transaction });
      return first.balance + second.balance;
    });
  },
  async rename({ id, title }) {
    await Article.update({ title, version: literal('version + 1') }, { where: { id } });
  },
  async page({ id }) {
    const article = await Article.findByPk(id);
    return cached(`page:${id}:${article.version}`, () => render(article));
  },
  async buy({ id, email }) {
    if ((await Product.findByPk(id)).stock === 0) return false;
    await sequelize.transaction(async (transaction) => {
      await Purchase.create({ email }, { transaction });
      await Product.decrement('stock', { where: { id }, transaction });
    });
    await sendReceipt(email);
    return true;
  },
  async transfer({ source, target }) {
    await sequelize.transaction(async (transaction) => {
      const where = { id: [source, target] };
      await Account.findAll({ where, order: ['id'], lock: true, transaction });
      await Account.decrement({ balance: 10 }, { where: { id: source }, transaction });
      await Account.increment({ balance: 10 }, { where: { id: target }, transaction });
    });
  },
  async review({ id }) {
    await sequelize.transaction(async (transaction) => {
      await Product.increment('reviews', { where: { id }, transaction });
      await Review.create({ productId: id }, { transaction });
    });
  },
};

async function cached(key, compute) {
  const found = await cache.get(key);
  if (found !== null) return found;
  const value = await compute();
  await cache.set(key, value, 'EX', 3600);
  return value;
}

serve({ faulty, fixed });
