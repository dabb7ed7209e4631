/** The client that these services share. */
import { MongoClient } from 'mongodb';

// A client that first connects for a request stays closed for ever if that attempt fails. A start that fails is repeated.
const client = await new MongoClient(process.env.MONGODB_URL).connect();
export const db = client.db();
