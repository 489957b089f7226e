/// The command line of this process.
public enum ProgramArguments {
    /// An argument that is not UTF-8, counted from 1. Repaired, it would name another file or value.
    public struct Mistake: Error, CustomStringConvertible {
        public let number: Int
        public var description: String { "argument \(number) is not UTF-8" }
    }

    /// The arguments behind the program's name.
    public static func read() throws(Mistake) -> [String] {
        var arguments: [String] = []
        for number in 1..<max(1, Int(CommandLine.argc)) {
            guard let bytes = CommandLine.unsafeArgv[number], let text = String(validatingCString: bytes) else {
                throw Mistake(number: number)
            }
            arguments.append(text)
        }
        return arguments
    }
}
