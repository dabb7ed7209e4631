const { hostname, port } = new URL(process.env.REDIS_URL);

export const connection = { host: hostname, port: Number(port), keepAlive: 10_000 };
