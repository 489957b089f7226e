import Glibc
import Platform
import Synchronization

/// Answers the datagrams of one socket on a thread of its own.
///
/// The thread waits in recvmmsg(2) itself. An event loop would need two more system calls for each group of datagrams, and these
/// are most of what an answer costs.
final class DatagramServer: Sendable {
    private let socket: DatagramSocket
    private let zone: DirectoryZone
    private let resolver: UpstreamResolver?
    private let counters: NameServerCounters
    private let isStopped = Atomic(false)

    /// - Parameter resolver: answers for names of others; nil: they are refused.
    init(
        _ socket: DatagramSocket, zone: DirectoryZone, resolver: UpstreamResolver?, counters: NameServerCounters
    ) {
        self.socket = socket
        self.zone = zone
        self.resolver = resolver
        self.counters = counters
    }

    func start() {
        startThread(named: "dns") { self.run() }
    }

    func stop() {
        isStopped.store(true, ordering: .relaxed)
        socket.endReceiving()
    }

    private func run() {
        let limit = socket.address.replyLimit
        var responder = DirectoryResponder(zone, udpLimit: limit, seed: .random(in: 0 ... .max))
        var batch = DatagramBatch(for: socket, replyLimit: Int(limit))
        while true {
            let count = batch.receive(from: socket)
            if isStopped.load(ordering: .relaxed) { return }
            guard count > 0 else {
                // Memory may be short; anything but another try would end the service.
                if errno != EINTR { usleep(10_000) }
                continue
            }
            responder.refresh()
            for index in 0..<count { answer(index, of: &batch, by: &responder) }
            batch.send(on: socket)
            counters.add(responder.takeCounts())
        }
    }

    private func answer(_ index: Int, of batch: inout DatagramBatch, by responder: inout DirectoryResponder) {
        let client = batch.sender(index)?.host
        let resolver = resolver?.serves(client) == true ? resolver : nil
        let query = batch.query(index)
        let room = batch.room(index)
        switch responder.respond(to: query, over: .udp, mayForward: resolver != nil, from: client, into: room) {
        case .ignore: return
        case .reply(let count): batch.reply(to: index, count)
        case .forward:
            let (query, path, socket) = (Array(query), batch.returnPath(index), socket)
            if let known = resolver?.cachedAnswer(to: query, over: .udp) {
                path.send(known, on: socket)
            } else {
                resolver?.resolve(query, over: .udp) { path.send($0, on: socket) }
            }
        case .alias(let count, let target):
            let (query, path, socket) = (Array(query), batch.returnPath(index), socket)
            let partial = UpstreamResolver.Partial(reply: Array(batch.room(index)[..<count]), target: target)
            resolver?.resolve(query, over: .udp, completing: partial) { path.send($0, on: socket) }
        }
    }
}
