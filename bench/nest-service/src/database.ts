import type { DataSourceOptions } from 'typeorm';
import { Order, Product } from './entities';
import { CreateShop1700000000000 } from './migrations/create-shop';

export const databaseOptions: DataSourceOptions = {
  type: 'postgres',
  url: process.env.DATABASE_URL,
  entities: [Product, Order],
  migrations: [CreateShop1700000000000],
};
