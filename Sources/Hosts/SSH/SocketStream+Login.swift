import Platform

/// Files such as `.bashrc` may print anything before the output of a command.
extension SocketStream {
    /// The line with which our scripts begin their output.
    static let greeting = "martlet-ready"
    /// Bytes that a login may print.
    private static let noiseLimit = 64 << 10

    /// Reads up to the end of a text, and no further.
    ///
    /// - Returns: false if the stream has ended before, or the text has not come within the limit.
    @discardableResult
    func skip(through text: String) async -> Bool {
        let mark = Array(text.utf8)
        var last: [UInt8] = []
        for _ in 0..<Self.noiseLimit where last != mark {
            guard let byte = try? await read(upTo: 1), !byte.isEmpty else { return false }
            last = (last + byte).suffix(mark.count)
        }
        return last == mark
    }
}
