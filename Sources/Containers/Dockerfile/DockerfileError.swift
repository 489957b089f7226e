/// A mistake in a Dockerfile, and its place.
package struct DockerfileError: Error, Equatable, CustomStringConvertible {
    package var file: String
    /// The line number, starting at 1.
    package var line: Int
    package var message: String

    package init(file: String, line: Int, message: String) {
        (self.file, self.line, self.message) = (file, line, message)
    }

    package var description: String { "\(file):\(line): \(message)" }
}
