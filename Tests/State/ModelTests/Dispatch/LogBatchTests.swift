import DockerAPI
import Foundation
import Model
import Platform
import TestSupport
import Testing

@Suite struct LogBatchTests {
    private static let batch = LogBatch(
        subscription: "s1", taskID: "t1",
        lines: [
            .init(
                timestamp: Timestamp(seconds: 1_800_000_000, nanoseconds: 7), stream: .stdout, bytes: [104, 105, 10]),
            .init(timestamp: Timestamp(seconds: -1), stream: .stderr, bytes: []),
        ])

    /// Other versions read these bytes.
    @Test func theBytesStayTheSame() throws {
        let bytes = Self.batch.encoded.map { String(format: "%02x", $0) }.joined()
        #expect(
            bytes == "01" + "020000007331" + "020000007431" + "02000000"
                + "01" + "00d2496b00000000" + "07000000" + "0300000068690a"
                + "02" + "ffffffffffffffff" + "00000000" + "00000000")
        #expect(try LogBatch(decoding: Self.batch.encoded) == Self.batch)
        #expect(try JSONDecoder().decode(LogBatch.self, from: JSONEncoder().encode(Self.batch)) == Self.batch)
    }

    @Test func damagedBytesAreRefused() async throws {
        #expect(throws: MalformedLogBatch.self) { try LogBatch(decoding: []) }
        #expect(throws: MalformedLogBatch.self) { try LogBatch(decoding: Self.batch.encoded + [0]) }
        #expect(throws: MalformedLogBatch.self) { try LogBatch(decoding: [2] + Self.batch.encoded.dropFirst()) }
        let spice: [[UInt8]] = [[255, 255, 255, 255], [0, 0, 0, 0], [1], [2, 0, 0, 0]]
        try await Mutator([Self.batch.encoded], spice: spice, seed: 1).feed { bytes, _ in
            guard let batch = try? LogBatch(decoding: bytes) else { return false }
            #expect(batch.lines.count <= bytes.count)
            return true
        }
    }
}
