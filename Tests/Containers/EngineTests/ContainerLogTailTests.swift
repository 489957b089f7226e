import Platform
import TestSupport
import Testing

@testable import Engine

struct ContainerLogTailTests {
    /// conmon writes entries that end anywhere in a line, and the log is rotated. The reader is replaced at random moments.
    @Test(arguments: 0..<30 as Range<UInt64>) func eachLineIsReadOnceAndWholeAcrossRestarts(seed: UInt64) throws {
        var random = Seeded(seed)
        let folder = try TemporaryDirectory()
        let log = ContainerLog(path: folder.path + "/log", time: SystemTime())
        let lines = (0..<60).map { "\($0) " + String(repeating: "x", count: $0 % 20 == 0 ? 40_000 : $0) }
        var (tail, read, second, files) = (ContainerLogTail(log), [String](), Int64(0), 0)
        func readAll() throws {
            while let some = try tail.read() { read += some.map { String(decoding: $0.bytes, as: UTF8.self) } }
            tail.saveBookmark()
        }
        for line in lines {
            var rest = Array(line.utf8)[...]
            while !rest.isEmpty {
                let part = rest.prefix(.random(in: 1...min(8_192, 2 * rest.count), using: &random))
                rest = rest.dropFirst(part.count)
                second += 1
                let entry =
                    Array("\(Timestamp(seconds: second)) stdout \(rest.isEmpty ? "F" : "P") ".utf8) + part + [10]
                let cut = Int.random(in: entry.indices, using: &random)
                for piece in [entry[..<cut], entry[cut...]] {
                    try Files.append(log.path, Array(piece))
                    if Int.random(in: 0..<5, using: &random) == 0 { try readAll() }
                    if Int.random(in: 0..<5, using: &random) == 0 { tail = ContainerLogTail(log) }
                }
                guard Int.random(in: 0..<20, using: &random) == 0 else { continue }
                for age in (0...files).reversed() {
                    try Files.rename(log.path(ofAge: age), to: log.path(ofAge: age + 1))
                }
                try Files.write(log.path, [])
                files += 1
            }
        }
        try readAll()
        #expect(read == lines)
    }
}
