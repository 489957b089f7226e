import Platform

/// The user's web browser.
enum Browser {
    /// Opens an address if there is a browser, and warns if that cannot be started.
    static func open(_ address: String, in session: Session) async {
        guard let words = command(opening: address, session.environment) else { return }
        do { _ = try await LocalProgram.run(words, input: []) } catch { session.console.warn(of: ["\(error)"]) }
    }

    /// The first command of `$BROWSER`, a list with colons in which `%s` stands for the address. Without it, `xdg-open` on a desktop.
    static func command(opening address: String, _ environment: [String: String]) -> [String]? {
        guard let words = environment["BROWSER"]?.split(byte: ":").first?.words.map(String.init), !words.isEmpty else {
            let hasDesktop = ["DISPLAY", "WAYLAND_DISPLAY"].contains { environment[$0]?.isEmpty == false }
            return hasDesktop ? ["xdg-open", address] : nil
        }
        let filled = words.map { $0.replacing("%s", with: address) }
        return filled == words ? words + [address] : filled
    }
}
