import Platform

/// Checks the words of users that end up in a container's `/etc/hostname`, `/etc/hosts` and `/etc/resolv.conf`.
///
/// A line break in one of them would add lines of its own to the file, such as another address for a name.
public enum NameFiles {
    /// Linux's limit (`HOST_NAME_MAX`).
    public static let hostnameBytes = 64

    /// - Parameter option: what users call it, such as `hostname`.
    public static func check(hostname text: String, _ option: String = "hostname") throws(OptionRefusal) {
        guard text.utf8.count <= hostnameBytes, !text.utf8.contains(where: { $0 <= 0x20 || $0 == 0x7F }) else {
            throw .invalid(
                "invalid \(option) '\(Terminal.harmless(text).prefix(80))': it must have 1 to \(hostnameBytes) bytes and no spaces"
            )
        }
    }

    /// Refuses line breaks and other control characters. Spaces and tabs separate words of one line.
    public static func check(_ texts: [String], _ option: String) throws(OptionRefusal) {
        for text in texts where text.utf8.contains(where: { $0 < 0x20 && $0 != 0x09 || $0 == 0x7F }) {
            throw .invalid("invalid \(option) '\(Terminal.harmless(text).prefix(80))': it must be one line of text")
        }
    }
}
