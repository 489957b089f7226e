import Model
import Platform
import TestSupport
import Testing

@testable import Daemon

@Suite struct AuditListingTests {
    private func line(_ number: Int) -> String {
        #"{"time":"2026-01-01T00:00:00Z","who":"uid 0","by":"socket","from":"unix","method":"POST","path":"/\#(number)","status":200}"#
            + "\n"
    }

    @Test func newestEntriesSpanARotationAndAreBounded() throws {
        let folder = try TemporaryDirectory("audit")
        let reader = AuditLogReader(path: folder.file("audit.log"))
        #expect(try reader.newestEntries().isEmpty)
        try Files.write(reader.path + ".1", Array((0..<5_000).map(line).joined().utf8))
        try Files.write(reader.path, Array(line(5_000).utf8))
        #expect(try reader.newestEntries().map(\.path) == (4_001...5_000).map { "/\($0)" })
    }

    @Test func damagedLinesHideNoOthers() throws {
        let folder = try TemporaryDirectory("audit")
        let reader = AuditLogReader(path: folder.file("audit.log"))
        var mutator = Mutator(
            [Array(line(0).utf8)], spice: ["\"", "{", "\\u", "1e999"].map { Array($0.utf8) }, seed: 33)
        for _ in 0..<300 {
            try Files.write(reader.path, Array(line(1).utf8) + mutator.next() + Array(("\n" + line(2)).utf8))
            let paths = try reader.newestEntries().map(\.path)
            #expect(paths.first == "/1" && paths.last == "/2")
        }
    }
}
