import CZstd
import Dispatch
import Glibc
import Platform

/// Decompresses a zstd file (RFC 8878). Unlike libarchive, it accepts the large windows of `zstd --long`. Calls block.
///
/// The window is held in memory, so the daemon reads only one file with a large window at a time.
final class ZstdFile {
    private enum Limits {
        /// 128 MiB, libzstd's default.
        static let usualWindowLog: Int32 = 27
        /// 512 MiB, as in Docker and containerd.
        static let largestWindowLog: Int32 = 29
        static let chunkBytes = 128 << 10
    }

    private static let largeWindowTurn = DispatchSemaphore(value: 1)

    private let file: Descriptor
    private let subject: String
    private let context: OpaquePointer
    private let output: UnsafeMutableRawBufferPointer
    private var input: ArraySlice<UInt8> = []
    /// The offsets in the file of `input` and of the current frame. They are equal between two frames.
    private var position = 0
    private var frameStart = 0
    private var hasLargeWindowTurn = false

    init(path: String, subject: String) throws {
        let file = try Files.open(path, O_RDONLY)
        guard let context = ZSTD_createDCtx() else { throw ImageError(.unsupported, "libzstd has no memory") }
        ZSTD_DCtx_setParameter(context, ZSTD_d_windowLogMax, Limits.usualWindowLog)
        self.file = file
        self.subject = subject
        self.context = context
        output = .allocate(byteCount: Limits.chunkBytes, alignment: 1)
    }

    deinit {
        ZSTD_freeDCtx(context)
        output.deallocate()
        if hasLargeWindowTurn { Self.largeWindowTurn.signal() }
    }

    /// The next decompressed bytes, valid until the next call; nil at the end.
    func next() throws -> UnsafeRawBufferPointer? {
        while true {
            if input.isEmpty { input = try Files.read(file.rawValue, upTo: Limits.chunkBytes, subject)[...] }
            let isAtEnd = input.isEmpty
            if isAtEnd, position == frameStart { return nil }
            var target = ZSTD_outBuffer(dst: output.baseAddress, size: output.count, pos: 0)
            let (result, used): (Int, Int) = input.withUnsafeBytes { bytes in
                var source = ZSTD_inBuffer(src: bytes.baseAddress, size: bytes.count, pos: 0)
                let result = ZSTD_decompressStream(context, &target, &source)
                return (result, source.pos)
            }
            guard ZSTD_isError(result) == 0 else {
                try recover(from: result)
                continue
            }
            input = input.dropFirst(used)
            position += used
            if result == 0 { frameStart = position }
            if target.pos > 0 { return UnsafeRawBufferPointer(start: output.baseAddress, count: target.pos) }
            if isAtEnd, result != 0 { throw ImageError(.corrupt, "\(subject) ends in the middle of a zstd frame") }
        }
    }

    /// Restarts a frame that needs a large window, as soon as no other file has one. Throws for other errors.
    private func recover(from result: Int) throws {
        guard ZSTD_getErrorCode(result) == ZSTD_error_frameParameter_windowTooLarge else {
            throw ImageError(.corrupt, "\(subject) is not valid zstd: \(String(cString: ZSTD_getErrorName(result)))")
        }
        guard !hasLargeWindowTurn else {
            throw ImageError(
                .tooLarge,
                "\(subject) needs a zstd window of more than \(1 << (Limits.largestWindowLog - 20)) MiB. Compress it with "
                    + "--long=\(Limits.largestWindowLog) or less")
        }
        Self.largeWindowTurn.wait()
        hasLargeWindowTurn = true
        ZSTD_DCtx_reset(context, ZSTD_reset_session_only)
        ZSTD_DCtx_setParameter(context, ZSTD_d_windowLogMax, Limits.largestWindowLog)
        try checked(lseek(file.rawValue, off_t(frameStart), SEEK_SET), "lseek")
        input = []
        position = frameStart
    }
}
