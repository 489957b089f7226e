import Platform

/// A pattern for relative paths, as `.dockerignore` and `COPY` have them: `*`, `?`, `[a-z]` and `\x` within a name, and `**` for any
/// number of directories.
///
/// Source: Go's `filepath.Match`; moby/patternmatcher.
public struct PathPattern: Sendable {
    /// Bytes of a pattern at most.
    static let byteLimit = 4096

    private enum Part: Sendable {
        case name(Glob)
        /// `**`.
        case directories
    }

    private let parts: [Part]

    /// Nil for a pattern that is too long, or has a `[` without an end or a `\` at its end.
    public init?(_ text: some Collection<UInt8>) {
        guard text.count <= Self.byteLimit else { return nil }
        var parts: [Part] = []
        for part in CleanPath.parts(text) {
            if part.elementsEqual("**".utf8) {
                parts.append(.directories)
                continue
            }
            guard let name = Glob(part) else { return nil }
            // Docker reads `**.pem` as `**/*.pem`.
            if parts.isEmpty, part.starts(with: "**".utf8) { parts.append(.directories) }
            parts.append(.name(name))
        }
        self.parts = parts
    }

    /// Whether the whole path is meant.
    public func matches(_ path: some Collection<UInt8>) -> Bool {
        var places = start
        for part in CleanPath.parts(path) { places = advance(places, by: Glob.characters(part)) }
        return places.contains(parts.count)
    }

    /// Whether the path or a directory above it is meant.
    public func matchesPathOrParent(_ path: some Collection<UInt8>) -> Bool {
        var places = start
        for part in CleanPath.parts(path) {
            places = advance(places, by: Glob.characters(part))
            if places.contains(parts.count) { return true }
        }
        return false
    }

    /// Whether something below a directory may be meant.
    public func mayMatch(below directory: some Collection<UInt8>) -> Bool {
        var places = start
        for part in CleanPath.parts(directory) { places = advance(places, by: Glob.characters(part)) }
        return places.contains { $0 < parts.count }
    }

    private var start: Set<Int> { closed([0]) }

    /// `**` before something else also means no directory at all.
    private func closed(_ places: Set<Int>) -> Set<Int> {
        var result = places
        for var place in places {
            while place < parts.count - 1, case .directories = parts[place] {
                place += 1
                result.insert(place)
            }
        }
        return result
    }

    private func advance(_ places: Set<Int>, by name: [UInt32]) -> Set<Int> {
        var next: Set<Int> = []
        for place in places where place < parts.count {
            switch parts[place] {
            case .name(let pattern): if pattern.matches(name) { next.insert(place + 1) }
            case .directories:
                next.insert(place)
                if place == parts.count - 1 { next.insert(parts.count) }
            }
        }
        return closed(next)
    }
}

/// Relative paths as bytes.
public enum CleanPath {
    /// The names on a path without `.`, needless slashes, and `..`, which never leads out of the top.
    public static func parts<Path: Collection<UInt8>>(_ path: Path) -> [Path.SubSequence] {
        var parts: [Path.SubSequence] = []
        for part in path.split(separator: UInt8(ascii: "/")) {
            if part.elementsEqual(".".utf8) { continue }
            if part.elementsEqual("..".utf8) { _ = parts.popLast() } else { parts.append(part) }
        }
        return parts
    }
}
