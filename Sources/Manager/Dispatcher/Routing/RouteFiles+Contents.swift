package import Channels
import Model
package import Planning
import Platform
package import RouteLabels
import Store

extension WebRoute {
    /// Puts the contents of its secrets and configs into its options. Files without content, as in a rehearsal, are passed over.
    ///
    /// - Returns: its own certificate.
    /// - Throws: what is wrong with a file. The message never shows a secret's content.
    package mutating func readFiles(in view: AccessView) throws(RouteMistake) -> SiteCredentials? {
        if let name = files.users, let bytes = try Self.content(Secret.self, name, view) {
            do {
                let users = try RouteValue.users(try SavedText(bytes).lines.map(String.init))
                options.login = .init(users: users, realm: host.isPattern ? "restricted" : host.text)
            } catch { throw RouteMistake("the secret \(name) is not a list of users: \(error)") }
        }
        options.errorPage = try Self.page(files.errorPage, view)
        options.maintenancePage = try Self.page(files.maintenancePage, view)
        guard needsCertificate, let names = files.certificate else { return nil }
        let parts = try names.map { name throws(RouteMistake) in try Self.content(Secret.self, name, view) }
        guard !parts.contains(nil) else { return nil }
        let (site, subject): (SiteCredentials, String)
        subject = "the secret \(names.joined(separator: " with "))"
        do {
            for part in parts { try CertificateError.checkEncoding(of: part ?? []) }
            site = try SiteCredentials(pem: parts.flatMap { SavedText.withoutMark($0 ?? []) + [UInt8(ascii: "\n")] })
        } catch { throw RouteMistake("\(subject) must hold a certificate and its key in PEM (\(error))") }
        guard host == .any || site.covers(host.text) else {
            throw RouteMistake("the certificate in \(subject) is not valid for \(host)")
        }
        return site
    }

    private static func page(_ name: String?, _ view: AccessView) throws(RouteMistake) -> Base64Bytes? {
        guard let name, let bytes = try content(Config.self, name, view) else { return nil }
        guard bytes.count <= RouteOptions.pageBytes else {
            throw RouteMistake(
                "the config \(name) has \(bytes.count) bytes, and a page can have \(RouteOptions.pageBytes)")
        }
        return Base64Bytes(bytes)
    }

    private static func content<Kind>(
        _ type: FileObject<Kind>.Type, _ name: String, _ view: AccessView
    ) throws(RouteMistake) -> [UInt8]? {
        guard let file = view.snapshot.named(type, name).first(where: view.shows) else {
            throw RouteMistake("\(type.kind) not found: \(name)")
        }
        return file.spec.data?.bytes
    }
}
