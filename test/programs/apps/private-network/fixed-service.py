"""A service with fixed addresses. It listens on *:8080, and calls port 8080 of another host. Its check and its charge can race."""
import http.client, http.server, socket

with socket.create_connection(('cache.internal', 6379)) as redis:
    replies = redis.makefile('rb')

    def command(*words):
        redis.sendall(''.join([f'*{len(words)}\r\n', *(f'${len(one)}\r\n{one}\r\n' for one in words)]).encode())
        return replies.readline()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            if self.path == '/pay' and command('EXISTS', 'paid') == b':0\r\n':
                payments = http.client.HTTPConnection('payments.internal', 8080, timeout=20)
                payments.request('POST', '/charges')
                payments.getresponse().read()
                command('SET', 'paid', '1')
            self.send_response(204)
            self.end_headers()

    http.server.HTTPServer(('', 8080), Handler).serve_forever()
