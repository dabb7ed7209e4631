import { DataSource } from 'typeorm';
import { databaseOptions } from './database';

async function migrate(): Promise<void> {
  const database = await new DataSource(databaseOptions).initialize();
  await database.runMigrations();
  await database.destroy();
}

void migrate();
