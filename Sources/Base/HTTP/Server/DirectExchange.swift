import Platform
import Synchronization

/// Serves the requests of a connection by callbacks while its task sleeps, until the task is needed.
///
/// It waits for one thing at a time, the socket or a reply, so answers keep their order. Cancellation reaches it as the end of the socket.
final class DirectExchange: Sendable {
    /// What the connection's task has to do next.
    enum Handover: Sendable {
        case answer(RequestParser.Head)
        case read
        /// Send the rest of an answer, which may be empty.
        case write([UInt8], keepAlive: Bool)
        case close
    }

    private let connection: ServerConnection
    private let socket: SocketStream
    private let handler: any DirectHandler
    private let task: UnsafeContinuation<Handover, any Error>

    init(
        _ connection: ServerConnection, _ socket: SocketStream, _ handler: any DirectHandler,
        resuming task: UnsafeContinuation<Handover, any Error>
    ) {
        self.connection = connection
        self.socket = socket
        self.handler = handler
        self.task = task
    }

    /// Serves until it has to wait. Each step returns false once it has resumed the task or arranged for a callback.
    func serve(after firstStep: () throws -> Bool = { true }) {
        do {
            var goesOn = try firstStep()
            while goesOn {
                if let head = try connection.takeHead() {
                    goesOn = try answer(head)
                } else if connection.isFinished || connection.stream.isAhead {
                    goesOn = handOver(.read)
                } else {
                    goesOn = try read()
                }
            }
        } catch {
            task.resume(throwing: error)
        }
    }

    private func read() throws -> Bool {
        let bytes = try socket.readNow(upTo: connection.settings.limits.headReadBytes) { [self] in
            serve { try read() }
        }
        guard let bytes else { return false }
        guard !bytes.isEmpty else { return handOver(.close) }
        connection.feed(bytes)
        return true
    }

    private func answer(_ head: RequestParser.Head) throws -> Bool {
        guard handler.serves(target: head.target), !head.expectsContinue,
            let body = head.hasBody ? connection.state.withLock({ $0.parser.bufferedBody }) : [],
            let request = try? HTTPRequest(head, body: HTTPBody(body), peer: connection.peer)
        else { return handOver(.answer(head)) }
        let answer = handler.respondDirectly(to: request, body: body) { [self] response in
            connection.loop.submit { [self] in serve { try write(response(), to: head) } }
        }
        switch answer {
        case .declined: return handOver(.answer(head))
        case .response(let response): return try write(response, to: head)
        case .pending: return false
        }
    }

    private func write(_ response: HTTPResponse, to head: RequestParser.Head) throws -> Bool {
        let keepAlive = connection.endBufferedRequest() && head.keepAlive
        let bytes = ResponseWriter(connection: connection, head: head).bytes(of: response, keepAlive: keepAlive)
        let sent = try socket.writeNow(bytes)
        if sent == bytes.count, keepAlive { return true }
        return handOver(.write(Array(bytes[sent...]), keepAlive: keepAlive))
    }

    private func handOver(_ next: Handover) -> Bool {
        task.resume(returning: next)
        return false
    }
}
