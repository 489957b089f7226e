/// A mistake in a Dockerfile, and its place.
struct DockerfileError: Error, Equatable, CustomStringConvertible {
    var file: String
    /// The line number, starting at 1.
    var line: Int
    var message: String

    var description: String { "\(file):\(line): \(message)" }
}
