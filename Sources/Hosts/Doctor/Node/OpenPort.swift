import Model
package import Platform

/// A port on which a host listens at a public address.
package struct OpenPort: Codable, Sendable, Hashable {
    /// `80/tcp`
    package var port: String
    /// The container or the programs that have opened it.
    package var owner: String

    private static let outputLimit = 1 << 20

    /// The ports of this host; nil if `ss` is missing.
    package static func all(loop: EventLoop) async -> [OpenPort]? {
        let output = try? await ChildProcess.run(.init("ss", ["-Hlntup"]), outputLimit: outputLimit, loop: loop)
        return output?.status.isSuccess == true ? output.map { list(in: $0.stdoutText) } : nil
    }

    /// Reads lines such as `tcp LISTEN 0 128 0.0.0.0:22 0.0.0.0:* users:(("sshd",pid=7,fd=3))`. Sorted by the number of the port.
    static func list(in text: String) -> [OpenPort] {
        var owners: [String: Set<String>] = [:]
        for line in text.lines {
            let words = line.words
            guard words.count >= 6, let colon = words[4].lastIndex(byte: ":"),
                let number = UInt16(words[4][colon...].dropFirst()), isPublic(words[4][..<colon])
            else { continue }
            let quoted = line.split(byte: "\"", omittingEmptySubsequences: false).enumerated().filter {
                $0.offset % 2 == 1
            }
            owners["\(number)/\(words[0])", default: []].formUnion(quoted.map { String($0.element) })
        }
        return owners.map { OpenPort(port: $0, owner: $1.isEmpty ? "the kernel" : $1.sorted().joined(separator: ", ")) }
            .sorted { ($0.port.utf8.count, $0.port) < ($1.port.utf8.count, $1.port) }
    }

    private static func isPublic(_ host: Substring) -> Bool {
        let address = String(host.cut(byte: "%").before.filter { $0 != "[" && $0 != "]" })
        // `%` names the interface to which a socket is bound.
        if ["*", "0.0.0.0", "::"].contains(address) {
            return !HostNetwork.isLocalInterface(String(host.cut(byte: "%").after ?? ""))
        }
        return IPv4Address(address)?.isPublic ?? IPv6Address(address)?.isPublic ?? false
    }
}
