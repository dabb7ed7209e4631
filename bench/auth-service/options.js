/** The settings of better-auth, for the server and for its migrations. */
import { organization } from 'better-auth/plugins';
import pg from 'pg';

const database = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const logError = (error) => console.error(error.message);
database.on('error', logError).on('connect', (client) => client.on('error', logError));

export const options = {
  database,
  baseURL: 'http://accounts.example',
  secret: 'only-for-this-benchmark-and-long-enough',
  emailAndPassword: { enabled: true },
  plugins: [organization()],
  telemetry: { enabled: false },
};
