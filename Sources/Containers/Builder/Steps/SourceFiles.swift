import DockerAPI
import Engine
import Glibc
import Platform

/// The files that one source of `COPY` names, in the context or in the files of a stage.
///
/// Source: Dockerfile reference, "COPY".
struct SourceFiles {
    typealias Path = [FileTree.Name]

    /// Matches of one pattern.
    private static let limit = 100_000
    private static let wildcards = Array("*?[\\".utf8)

    /// Files, and directories whose content is copied, sorted. Empty if a pattern matches nothing.
    private(set) var paths: [Path] = []
    /// Applies within each of those directories.
    private(set) var selection: FileSelection

    /// - Parameter keepsParents: `--parents`. The directory before `/./`, or else the top, is copied with the files that the rest of
    ///   the text matches.
    /// - Throws: `EngineError.notFound` for a path without wildcards that does not exist.
    init(_ text: String, in tree: borrowing FileTree, keepsParents: Bool, excluded: IgnoreList) throws {
        selection = FileSelection(excluded: excluded)
        let names = FileTree.names(text.utf8)
        // An existing path is never a pattern, so that `pages/[id].js` needs no escapes.
        let exists = try tree.status(names[...]) != nil
        guard exists || (names.contains(where: Self.hasWildcards) && PathPattern(text.utf8) != nil) else {
            throw EngineError(.notFound, "\"\(text.prefix(200))\" does not exist, or .dockerignore leaves it out")
        }
        guard keepsParents else {
            for path in exists ? [names] : try Self.matches(of: names, in: tree) {
                let isDirectory = try tree.isDirectory(path[...])
                if isDirectory || !excluded.ignores(FileTree.bytes(path.last ?? [0])) { paths.append(path) }
            }
            return
        }
        let (before, after) = text.cut(bytes: "/./")
        let (top, rest) = (after == nil ? [] : FileTree.names(before.utf8), FileTree.names((after ?? before).utf8))
        if exists, try tree.resolved((top + rest.dropLast())[...]) != (tree.resolved(top[...]) ?? []) + rest.dropLast()
        {
            throw EngineError(
                .invalid, "--parents does not follow the link in \"\(text.prefix(200))\": write /./ after the link")
        }
        for path in exists ? [top] : try Self.matches(of: top, in: tree) where try tree.isDirectory(path[...]) {
            paths.append(path)
        }
        guard !rest.isEmpty else { return }
        let pattern = rest.map(FileTree.bytes).joined(separator: [0x2F])
            .flatMap { exists && Self.wildcards.contains($0) ? [UInt8(ascii: "\\"), $0] : [$0] }
        guard let included = PathPattern(pattern) else {
            throw EngineError(.invalid, "invalid pattern: \(text.prefix(200))")
        }
        selection.included = included
    }

    private static func hasWildcards(_ name: FileTree.Name) -> Bool {
        FileTree.bytes(name).contains(where: wildcards.contains)
    }

    /// Matches name by name, so `**` is the same as `*`.
    private static func matches(of names: Path, in tree: borrowing FileTree) throws -> [Path] {
        let fixed = Array(names.prefix { !hasWildcards($0) })
        var found = [fixed]
        for name in names.dropFirst(fixed.count) {
            guard let pattern = Glob(FileTree.bytes(name)) else { return [] }
            var next: [Path] = []
            for parent in found {
                // Links are followed only before the first wildcard.
                let flags = O_RDONLY | O_DIRECTORY | (parent.count > fixed.count ? O_NOFOLLOW : 0)
                guard let directory = try tree.find(parent[...], flags) else { continue }
                for entry in try Files.names(in: directory.rawValue) where pattern.matches(bytes: FileTree.bytes(entry))
                {
                    next.append(parent + [entry])
                }
                guard next.count <= limit else {
                    throw EngineError(.invalid, "a pattern matches more than \(limit) files")
                }
            }
            found = next
        }
        return found
    }
}
