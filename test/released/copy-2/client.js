const headers = { 'content-type': 'application/json' };
async function send(path, body) {
  const response = await fetch(process.env.BASE_URL + path, { method: body ? 'POST' : 'GET', headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${path} got status ${response.status}`);
  return response.json();
}

await send('/visit', { title: 'Maps' });
