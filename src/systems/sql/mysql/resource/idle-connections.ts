/** Keeps connections between the orders, because a login costs as much as several statements. */
import type { MysqlConnection } from '../client/connection.ts';

export class IdleConnections {
  readonly #connect: () => Promise<MysqlConnection>;
  readonly #idle: MysqlConnection[] = [];

  constructor(connect: () => Promise<MysqlConnection>) {
    this.#connect = connect;
  }

  async take(): Promise<MysqlConnection> {
    return this.#idle.pop() ?? this.#connect();
  }

  keep(connection: MysqlConnection): void {
    this.#idle.push(connection);
  }

  closeAll(): void {
    for (const { close } of this.#idle.splice(0)) close();
  }
}
