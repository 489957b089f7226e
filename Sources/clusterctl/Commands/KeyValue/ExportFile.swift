import APIClient
import Glibc
import Platform

/// A file of `kv export` that can be read several times. A pipe is saved first.
final class ExportFile: Sendable {
    private static let pieceBytes = 256 << 10

    let path: String
    private let file: Descriptor

    /// - Parameter path: of a file, or `-` for standard input.
    init(path: String) throws(Failure) {
        self.path = path == "-" ? "standard input" : path
        do {
            let source =
                path == "-"
                ? Descriptor(owning: try checked(dup(STDIN_FILENO), "dup")) : try Files.open(path, O_RDONLY)
            if lseek(source.rawValue, 0, SEEK_SET) == 0 {
                file = source
                return
            }
            let copy = try UnnamedFile()
            while case let piece = try Files.read(source.rawValue, upTo: Self.pieceBytes), !piece.isEmpty {
                try copy.append(piece)
            }
            file = Descriptor(owning: try checked(dup(copy.descriptor), "dup"))
        } catch let error as SystemError {
            throw Failure("\(path): \(error.reason)")
        } catch {
            throw error as? Failure ?? Failure("\(path): \(error)")
        }
    }

    /// Gives all keys with their lines.
    ///
    /// - Parameter prefix: is put before each key.
    /// - Returns: how many there are.
    /// - Throws: `Failure` that names the line of what is wrong.
    func read(
        prefix: String, _ body: (ExportedKey, _ line: Int) async throws -> Void
    ) async throws -> Int {
        lseek(file.rawValue, 0, SEEK_SET)
        var (elements, count, isFirst) = (JSONElements(limit: ExportedKey.Limits.entry), 0, true)
        do {
            while case let piece = try Files.read(file.rawValue, upTo: Self.pieceBytes, path), !piece.isEmpty {
                for element in try elements.take(isFirst ? Array(SavedText.withoutMark(piece)) : piece) {
                    let key: ExportedKey
                    do { key = try ExportedKey(exported: element.bytes, prefix: prefix) } catch {
                        throw JSONElements.Mistake(line: element.line, message: "\(error)")
                    }
                    count += 1
                    try await body(key, element.line)
                }
                isFirst = false
            }
            try elements.finish()
        } catch let mistake as JSONElements.Mistake {
            throw Failure(
                "\(path), \(mistake)", hint: "It must be a file of 'clusterctl kv export' or 'consul kv export'.")
        } catch let error as SystemError {
            throw Failure("\(path): \(error.reason)")
        }
        return count
    }
}
