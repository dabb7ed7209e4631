# A bakery on SQLite, whose orders lose an update. Each request has a thread and a connection.
import http.server, json, os, sqlite3


def answer(db, path, body):
    if path == '/orders':
        return {'id': db.execute('INSERT INTO orders (loaves) VALUES (?)', [body['loaves']]).lastrowid}
    order = int(path.split('/')[2])
    for (loaves,) in db.execute('SELECT loaves FROM orders WHERE id = ?', [order]).fetchall():
        db.execute('UPDATE orders SET loaves = ? WHERE id = ?', [loaves + 1, order])
        return {}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        db = sqlite3.connect('bakery.db', isolation_level=None, timeout=30)
        result = answer(db, self.path, json.loads(self.rfile.read(int(self.headers['content-length']))))
        db.close()
        self.send_response(404 if result is None else 200)
        self.send_header('content-type', 'application/json')
        self.end_headers()
        self.wfile.write(json.dumps(result).encode())


http.server.ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT'])), Handler).serve_forever()
