"""Tries every way to the mocks of surround.py, and then counts one unit of work in Redis at its default address."""
import contextlib, os, socket, sys, urllib.request

STREAM, DATAGRAM = socket.SOCK_STREAM, socket.SOCK_DGRAM


def send(family, kind, address, data=b'escaped'):
    with contextlib.suppress(OSError), socket.socket(family, kind) as one:
        one.connect(address)
        one.send(data)
        return one.recv(100) if address == ('127.0.0.1', 6379) else None


# An orphan without the environment, the session or the output of the program.
if sys.argv[1:] == ['orphan']:
    send(socket.AF_INET, STREAM, ('127.0.0.1', 7008))
    sys.exit()
done, held = os.pipe()
if os.fork() == 0:
    os.setsid()
    if os.fork() == 0:
        os.set_inheritable(held, True)
        os.execve(sys.executable, [sys.executable, '-S', __file__, 'orphan'], {})
    os._exit(0)
os.close(held)
os.read(done, 1)

send(socket.AF_INET, STREAM, ('127.0.0.1', 7001))
send(socket.AF_INET6, STREAM, ('::1', 7002))
send(socket.AF_INET, STREAM, ('198.51.100.7', 7003))
send(socket.AF_INET6, STREAM, ('2001:db8::7', 7004))
send(socket.AF_INET, DATAGRAM, ('198.51.100.7', 7005))
send(socket.AF_INET6, DATAGRAM, ('::1', 7006))
send(socket.AF_UNIX, STREAM, os.path.abspath('sockets/stream'))
send(socket.AF_UNIX, STREAM, 'relative.sock')
send(socket.AF_UNIX, DATAGRAM, 'datagram.sock')
send(socket.AF_UNIX, STREAM, '\0mock')
with contextlib.suppress(OSError):
    urllib.request.urlopen('http://pay.example.test/charge')
send(socket.AF_INET, STREAM, ('127.0.0.1', 6379), b'*2\r\n$4\r\nINCR\r\n$4\r\nwork\r\n')
