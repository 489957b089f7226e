import Platform
import TestSupport
import Testing

@testable import Images

/// Layers that are compressed with zstd.
@Suite(.timeLimit(.minutes(15))) struct ZstdFileTests {
    private static let skippableFrame: [UInt8] = [0x53, 0x2A, 0x4D, 0x18, 2, 0, 0, 0, 9, 9]

    /// A frame with uncompressed blocks (RFC 8878, 3.1.1).
    private static func frame(_ content: [UInt8], windowLog: UInt8) -> [UInt8] {
        var bytes: [UInt8] = [0x28, 0xB5, 0x2F, 0xFD, 0, (windowLog - 10) << 3]
        for start in stride(from: 0, to: content.count, by: 1_000) {
            let block = content[start...].prefix(1_000)
            let header: Int = block.count << 3 | (block.endIndex == content.count ? 1 : 0)
            bytes += [UInt8(header & 255), UInt8(header >> 8), 0]
            bytes += block
        }
        return bytes
    }

    private static func digest(of blob: [UInt8], at path: String) throws -> ContentDigest {
        try Files.write(path, blob)
        return try LayerStream(path: path, subject: "the layer", limit: 1 << 20).finish()
    }

    @Test(arguments: [20, 28, 29] as [UInt8])
    func windowsOfUpTo512MiBAreAcceptedInAnyFrame(windowLog: UInt8) async throws {
        let directory = try TemporaryDirectory("zstd")
        let path = directory.file("layer")
        let content: [UInt8] = (0..<300_000).map { UInt8($0 % 251) }
        let frames: [[UInt8]] = [
            Self.skippableFrame, Self.frame(content, windowLog: 20), Self.frame(content, windowLog: windowLog),
        ]
        let digest = try await runOnThread(named: "zstd") { try Self.digest(of: Array(frames.joined()), at: path) }
        #expect(digest == ContentDigest(of: content + content))
        #expect(try LayerCompression(of: directory.file("layer")) == .zstd)
    }

    @Test func largerWindowsAndTruncatedFramesAreRefused() async throws {
        let directory = try TemporaryDirectory("zstd")
        let cases: [(blob: [UInt8], code: ImageError.Code)] = [
            (Self.frame([1, 2], windowLog: 30), .tooLarge),
            (Array(Self.frame([1, 2], windowLog: 29).dropLast()), .corrupt),
            (Self.frame([1, 2], windowLog: 20) + [1, 2, 3, 4, 5, 6, 7, 8], .corrupt),
        ]
        for (blob, code) in cases {
            let path = directory.file("layer")
            let error = await #expect(throws: ImageError.self) {
                try await runOnThread(named: "zstd") { try Self.digest(of: blob, at: path) }
            }
            #expect(error?.code == code)
        }
    }

    @Test func corruptFramesAreReadOrRefusedWithAnImageError() async throws {
        let directory = try TemporaryDirectory("zstd")
        let path = directory.file("layer")
        let corpus: [[UInt8]] = [20, 28].map { Self.frame(Array(1...40), windowLog: $0) + Self.skippableFrame }
        try await Mutator(corpus, spice: [Self.skippableFrame, [0xFF]], seed: 94).feed(atLeast: 500) { bytes, _ in
            do {
                _ = try Self.digest(of: bytes, at: path)
                return true
            } catch {
                #expect(error is ImageError)
                return false
            }
        }
        withExtendedLifetime(directory) {}
    }
}
