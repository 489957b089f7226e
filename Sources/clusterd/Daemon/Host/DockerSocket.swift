import Glibc
import Platform

/// The socket where Docker's clients look by default, and which many programs mount into containers. While no other engine answers
/// there, it is a link to this daemon's own: by that the next process knows whose it is, and whoever starts a `dockerd` gets it back.
struct DockerSocket: Sendable {
    /// Where Docker has it.
    static let standardPath = "/run/docker.sock"

    let path: String
    /// This daemon's socket.
    let target: String
    private static let log = Logger("docker-socket")

    private enum Limits {
        static let answer: Duration = .seconds(2)
    }

    /// Puts the link there, unless somebody answers already. What cannot be is said in the log: the daemon does its work without it.
    func take(loop: EventLoop) async {
        do {
            if isOurs { return }
            if Files.exists(path) || link != nil {
                if await answers(loop) {
                    return Self.log.info("another engine answers there, so it keeps the socket", ["path": path])
                }
                guard isAbandoned else {
                    return Self.log.warning(
                        "this path is not a socket, so Docker's clients need --host", ["path": path])
                }
                try Files.unlink(path)
            }
            // Fails where somebody else was faster.
            try checked(symlink(target, path), "symlink", path)
            Self.log.info("Docker's clients find this node by themselves", ["path": path])
        } catch {
            Self.log.warning("cannot serve Docker's usual socket", ["path": path, "error": "\(error)"])
        }
    }

    /// Removes the link, if it is this daemon's.
    func release() throws(SystemError) { if isOurs { try Files.unlink(path) } }

    private var isOurs: Bool { link == target }

    /// Where a link at the path leads; nil if there is none.
    private var link: String? {
        var bytes = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = readlink(path, &bytes, bytes.count)
        return count < 0 ? nil : String(decoding: bytes.prefix(count).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// A socket that nobody listens on any more, or a link to nowhere.
    private var isAbandoned: Bool { Files.isSocket(path) || link != nil }

    private func answers(_ loop: EventLoop) async -> Bool {
        do {
            try await SocketStream.connect(to: .unix(path), loop: loop, timeout: Limits.answer).close()
            return true
        } catch {
            // A queue that is full, or a right that is missing, is somebody's.
            return ![ECONNREFUSED, ENOENT, ENOTSOCK].contains((error as? SystemError)?.errno ?? 0)
        }
    }
}

extension DaemonConfiguration {
    /// The paths at which this daemon serves the Engine API.
    var apiSockets: [String] {
        var paths = dockerSocket.map { [$0] } ?? []
        for case .unix(let path) in hosts + [controlSocket] { paths.append(path) }
        return paths
    }

    /// Nil if this daemon has no unix socket to lead to, or is to leave Docker's alone.
    var dockerLink: DockerSocket? {
        guard let dockerSocket else { return nil }
        for case .unix(let path) in hosts + [controlSocket] where path != dockerSocket {
            return DockerSocket(path: dockerSocket, target: path)
        }
        return nil
    }
}
