/// Why an option of a container is refused, in Docker's words where its clients know them.
public enum OptionRefusal: Error, Equatable, CustomStringConvertible {
    case invalid(String)
    /// This version does not support the option.
    case unsupported(String)

    public var description: String {
        switch self {
        case .invalid(let text), .unsupported(let text): text
        }
    }
}
