import Glibc
import Platform
import Synchronization

/// Where a command's words go.
struct Console: Sendable {
    enum Stream: Sendable { case output, error }

    /// Characters in a line of the terminal; nil if the output goes elsewhere.
    var width: Int?
    /// Whether a person looks on while work is under way: progress is then drawn over, otherwise told line by line.
    var isInteractive: Bool
    private let hasProgress: Bool
    private let sink: @Sendable (Stream, [UInt8]) -> Void

    /// A console of one's own, without progress.
    init(width: Int? = nil, _ sink: @escaping @Sendable (Stream, [UInt8]) -> Void) {
        self.init(width: width, isInteractive: false, hasProgress: false, sink)
    }

    private init(
        width: Int?, isInteractive: Bool, hasProgress: Bool, _ sink: @escaping @Sendable (Stream, [UInt8]) -> Void
    ) {
        self.width = width
        self.isInteractive = isInteractive
        self.hasProgress = hasProgress
        self.sink = sink
    }

    /// This process's standard output and error. Where the output cannot be written any more, the process ends.
    static func standard() -> Console {
        Console(
            width: Terminal.width(STDOUT_FILENO), isInteractive: Terminal.isInteractive(STDERR_FILENO),
            hasProgress: true
        ) { stream, bytes in
            do {
                try Files.write(stream == .output ? STDOUT_FILENO : STDERR_FILENO, bytes)
            } catch {
                exitProcess(1)
            }
        }
    }

    /// The same with all words on standard error, for what goes before a result.
    var besideResult: Console {
        Console(width: width, isInteractive: isInteractive, hasProgress: hasProgress) { [sink] in sink(.error, $1) }
    }

    /// The same console, which prints each warning only once.
    var withoutRepeatedWarnings: Console {
        let printed = Mutex<Set<[UInt8]>>([])
        return filteringErrors { text in
            !text.hasPrefix(bytes: "Warning: ") || printed.withLock { $0.insert(Array(text.utf8)).inserted }
        }
    }

    /// The same console, which writes to standard error only what `isPrinted` accepts.
    func filteringErrors(_ isPrinted: @escaping @Sendable (String) -> Bool) -> Console {
        Console(width: width, isInteractive: isInteractive, hasProgress: hasProgress) { [sink] stream, bytes in
            if stream == .output || isPrinted(String(decoding: bytes, as: UTF8.self)) { sink(stream, bytes) }
        }
    }

    /// Lines about work under way, beside the results.
    func progress() -> Progress? { hasProgress ? Progress(STDERR_FILENO) : nil }

    /// Prints text as it is.
    func write(_ text: String) { sink(.output, Array(text.utf8)) }

    func write(_ bytes: [UInt8], to stream: Stream) { sink(stream, bytes) }

    /// Prints a line.
    func line(_ text: String) { write(text + "\n") }

    /// Prints a line to standard error.
    func warn(_ text: String) { sink(.error, Array((text + "\n").utf8)) }
}
