import Images
import Platform

/// Finds out whom a container's first process runs as: `user[:group]`, names or numbers, by the image's own files.
struct UserResolver {
    typealias User = RuntimeConfiguration.Process.User

    /// `/etc/passwd` and `/etc/group` of the image; empty if it has none.
    var passwd: String
    var group: String

    private static let fileLimit = 4 << 20

    init(passwd: String, group: String) {
        self.passwd = passwd
        self.group = group
    }

    /// Reads the files of a container or an image.
    init(in root: borrowing RootDirectory) throws {
        passwd = String(decoding: try root.contents(of: "/etc/passwd", limit: Self.fileLimit) ?? [], as: UTF8.self)
        group = String(decoding: try root.contents(of: "/etc/group", limit: Self.fileLimit) ?? [], as: UTF8.self)
    }

    /// Throws `invalid` for a name that the files do not know; a number needs no line.
    func resolve(_ text: String, additionalGroups: [String] = []) throws(EngineError) -> User {
        let parts = text.split(byte: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let wanted = parts[0].isEmpty ? "0" : parts[0]
        let line = lines(passwd).first { $0.count >= 4 && ($0[0].hasSameBytes(as: wanted) || $0[2] == wanted) }
        var user: User
        if let line, let uid = UInt32(line[2]), let gid = UInt32(line[3]) {
            user = User(uid: uid, gid: gid)
        } else if let uid = UInt32(wanted) {
            user = User(uid: uid, gid: 0)
        } else {
            throw EngineError(.invalid, "unable to find user \(wanted.prefix(64)): no matching entries in passwd file")
        }
        var groups: [UInt32] = []
        if parts.count == 2, !parts[1].isEmpty {
            user.gid = try number(ofGroup: parts[1])
        } else if let name = line?[0] {
            groups = lines(group).filter {
                $0.count >= 4 && $0[3].split(byte: ",").contains { $0.hasSameBytes(as: name) }
            }
            .compactMap { UInt32($0[2]) }
        }
        for name in additionalGroups { groups.append(try number(ofGroup: name)) }
        // The primary one too: a file may be closed to members of a group, and a process could else leave it by changing its own.
        user.additionalGids = Set(groups + [user.gid]).sorted()
        return user
    }

    /// The variables with `HOME=/` for a user whom the image does not know. runc sets that itself, and crun does not.
    func addingHome(of user: User, to environment: [String]) -> [String] {
        let isKnown = user.uid == 0 || lines(passwd).contains { $0.count >= 4 && UInt32($0[2]) == user.uid }
        return isKnown || environment.contains { $0.hasPrefix(bytes: "HOME=") } ? environment : environment + ["HOME=/"]
    }

    private func number(ofGroup wanted: String) throws(EngineError) -> UInt32 {
        if let line = lines(group).first(where: { $0.count >= 3 && $0[0].hasSameBytes(as: wanted) }),
            let gid = UInt32(line[2])
        {
            return gid
        }
        guard let gid = UInt32(wanted) else {
            throw EngineError(.invalid, "unable to find group \(wanted.prefix(64)): no matching entries in group file")
        }
        return gid
    }

    private func lines(_ file: String) -> [[String]] {
        file.lines.filter { !$0.isEmpty && !$0.hasPrefix(bytes: "#") }
            .map { $0.split(byte: ":", omittingEmptySubsequences: false).map(String.init) }
    }
}
