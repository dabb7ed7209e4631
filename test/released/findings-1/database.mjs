import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
pool.on('error', () => undefined);

export const query = async (text, ...values) => (await pool.query(text, values)).rows;
