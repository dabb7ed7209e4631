import type { MigrationInterface, QueryRunner } from 'typeorm';

export class CreateShop1700000000000 implements MigrationInterface {
  async up(runner: QueryRunner): Promise<void> {
    await runner.query('CREATE TABLE products (id serial PRIMARY KEY, name text NOT NULL, stock integer NOT NULL)');
    await runner.query('CREATE TABLE orders (id serial PRIMARY KEY, product integer NOT NULL REFERENCES products, count integer NOT NULL)');
    await runner.query("INSERT INTO products (name, stock) VALUES ('lamp', 1000)");
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('DROP TABLE orders, products');
  }
}
