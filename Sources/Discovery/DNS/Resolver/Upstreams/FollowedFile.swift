import Glibc
import Platform

/// A small text file that others may change.
struct FollowedFile: Sendable {
    enum News: Equatable {
        case none
        case text(String)
        case missing
    }

    /// How often it is looked at, at most.
    private static let period = Duration.seconds(2)
    private static let limit = 64 << 10

    let path: String
    private var lastLook: ContinuousClock.Instant?
    private var modified: Int?
    private var text: String?

    init(path: String) { self.path = path }

    /// What is in it, if that is another text than before.
    mutating func news() -> News {
        let now = ContinuousClock.now
        if let lastLook, now - lastLook < Self.period { return .none }
        lastLook = now
        var status = stat()
        guard stat(path, &status) == 0 else {
            let isMissing = errno == ENOENT
            (modified, text) = (nil, nil)
            return isMissing ? .missing : .none
        }
        let time = status.st_mtim.tv_sec &* 1_000_000_000 &+ status.st_mtim.tv_nsec
        guard time != modified, let text = try? Files.readText(path, limit: Self.limit) else { return .none }
        // Two changes within a tick of the file system's clock have the same time: what is so young is read once more.
        modified = WallClock.now().seconds - Int64(status.st_mtim.tv_sec) > 1 ? time : nil
        if let former = self.text, text.hasSameBytes(as: former) { return .none }
        self.text = text
        return .text(text)
    }
}
