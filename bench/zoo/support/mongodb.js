/** A MongoDB client with timeouts. */
import { MongoClient } from 'mongodb';

const options = { connectTimeoutMS: 5000, serverSelectionTimeoutMS: 8000, socketTimeoutMS: 20_000 };

// If this fails, the process ends and is restarted.
const client = await new MongoClient(process.env.MONGODB_URL, options).connect();

export const db = client.db();
export const isDuplicateKey = (error) => error.code === 11000;
