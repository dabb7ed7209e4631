process.loadEnvFile();

export async function visit(url) {
  const post = (path, body, headers) =>
    fetch(url + path, { method: 'POST', headers: { 'content-type': 'application/json', ...headers }, body: JSON.stringify(body) });
  const key = process.env.DOOR_API_KEY;
  const login = await post(`/login?key=${encodeURIComponent(key)}`, { key }, { 'x-key': key, authorization: `Basic ${btoa(`door:${key}`)}` });
  const session = { cookie: login.headers.get('set-cookie').split(';')[0], 'x-csrf': (await login.json()).csrf };
  const { id, code } = await (await post('/passes', { visits: 10 }, session)).json();
  await post(`/passes/${id}/punch`, { code }, session);
}
