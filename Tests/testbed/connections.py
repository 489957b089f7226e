"""Both ends of test connections. Run it in the network namespace of a test host or of a test container.

serve LOG                   echoes on TCP 80 and 81 and on UDP 90, and appends each datagram to LOG
try ADDRESS,PORT...         prints open, refused or silent for each. Ports that end in 90 are UDP
hold ADDRESS,PORT LOG       keeps one connection busy, and appends a line to LOG for each echo and at its end
frame INTERFACE RECEIVER FROM TO TEXT [vlan]    sends a datagram for port 90 to the MAC address that goes with RECEIVER
tunnel NODE VNI FROM TO TEXT                    sends such a frame to a node's VXLAN port
"""
import socket
import struct
import sys
import threading
import time


def echo(connection):
    with connection:
        try:
            while data := connection.recv(65536):
                connection.sendall(data)
        except OSError:
            pass


def accept(listener):
    while True:
        threading.Thread(target=echo, args=(listener.accept()[0],)).start()


def serve(log):
    for port in 80, 81:
        listener = socket.create_server(('::', port), family=socket.AF_INET6, dualstack_ipv6=True)
        threading.Thread(target=accept, args=(listener,)).start()
    datagrams = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    datagrams.bind(('::', 90))
    with open(log, 'ab', buffering=0) as file:
        file.write(b'listening\n')
        while True:
            data, sender = datagrams.recvfrom(65536)
            file.write(data[:40] + b'\n')
            datagrams.sendto(data, sender)


def connect(target):
    address, port = target.split(',')
    family = socket.AF_INET6 if ':' in address else socket.AF_INET
    client = socket.socket(family, socket.SOCK_DGRAM if port.endswith('90') else socket.SOCK_STREAM)
    client.settimeout(10)
    client.connect((address, int(port)))
    return client


def outcome(target):
    try:
        with connect(target) as client:
            client.send(b'x' * 3000)
            return 'open' if client.recv(3000) else 'refused'
    except TimeoutError:
        return 'silent'
    except OSError:
        return 'refused'


def hold(target, log):
    with connect(target) as client, open(log, 'a', buffering=1) as file:
        client.settimeout(None)
        try:
            while client.send(b'x') and client.recv(1):
                print('echo', file=file)
                time.sleep(0.2)
        except OSError:
            pass
        print('ended', file=file)


def mac_of(address):
    return b'\x02\x42' + socket.inet_aton(address)


def ethernet(receiver, source, destination, text, tag=b''):
    datagram = struct.pack('!HHHH', 40000, 90, 8 + len(text), 0) + text.encode()
    addresses = socket.inet_aton(source) + socket.inet_aton(destination)
    start = struct.pack('!BBHHHBB', 0x45, 0, 20 + len(datagram), 1, 0, 64, 17)
    checksum = -sum(struct.unpack('!9H', start + addresses)) % 0xffff
    packet = start + struct.pack('!H', checksum) + addresses + datagram
    return mac_of(receiver) + mac_of(source) + tag + b'\x08\x00' + packet


def frame(interface, receiver, source, destination, text, vlan=None):
    raw = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    raw.bind((interface, 0))
    raw.send(ethernet(receiver, source, destination, text, b'\x81\x00\x00\x00' if vlan else b''))


def tunnel(node, vni, source, destination, text):
    packet = struct.pack('!II', 1 << 27, int(vni) << 8) + ethernet(destination, source, destination, text)
    socket.socket(type=socket.SOCK_DGRAM).sendto(packet, (node, 4789))


def try_all(*targets):
    print(*map(outcome, targets))


{'serve': serve, 'try': try_all, 'hold': hold, 'frame': frame, 'tunnel': tunnel}[sys.argv[1]](*sys.argv[2:])
