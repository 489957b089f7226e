package import Model
import Platform

extension Node {
    /// The way to the node's host: its label, or else its address. Nil if it has neither.
    ///
    /// - Parameter user: replaces the user of the label.
    package func sshDestination(user: String?) -> SSHHost? {
        guard let host = (spec.labels?[Label.ssh.name] ?? status.address).flatMap({ SSHHost($0) }) else { return nil }
        guard let user else { return host }
        let place = host.description.cut(byte: "@")
        return SSHHost("\(user)@\(place.after ?? place.before)")
    }
}
