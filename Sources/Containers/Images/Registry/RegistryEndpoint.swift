import Curl

/// One place that serves a registry's images: the registry itself, or a mirror.
struct RegistryEndpoint: Sendable, Equatable {
    /// As images are named: "docker.io", "registry.example:5000".
    let domain: String
    let isMirror: Bool
    /// Its URL without `/v2/`. Only a mirror's may have a path.
    let address: WebAddress

    /// Its name in messages.
    var name: String { isMirror ? "mirror \(address.authority)" : "registry \(domain)" }

    /// Advice if the registry asks for a login.
    var loginAdvice: String {
        let name = domain == "docker.io" ? "" : " " + domain
        return "log in with 'clusterctl login\(name)' or 'docker login\(name)'"
    }

    /// Where images of a registry are looked for, mirrors first.
    static func all(for domain: String, _ settings: RegistrySettings) throws(ImageError) -> [RegistryEndpoint] {
        let mirrors = settings.mirrors.filter { $0.domain == domain }.map {
            RegistryEndpoint(domain: domain, isMirror: true, address: $0.address)
        }
        return mirrors + [try registry(domain)]
    }

    /// The registry itself.
    static func registry(_ domain: String) throws(ImageError) -> RegistryEndpoint {
        // Docker Hub serves under another name than its images have.
        let host = domain == "docker.io" ? "registry-1.docker.io" : domain
        guard let address = WebAddress("https://\(host)") else {
            throw ImageError(.invalid, "\(domain) is not the name of a registry. Use HOST or HOST:PORT")
        }
        return RegistryEndpoint(domain: domain, isMirror: false, address: address)
    }

    /// Where it may answer, in the order of preference: an insecure registry may speak plain HTTP instead of HTTPS.
    func addresses(_ settings: RegistrySettings) async -> [WebAddress] {
        let host = domain == "docker.io" ? address.host : domain
        guard !isMirror, await settings.isInsecure(address), let plain = WebAddress("http://\(host)")
        else { return [address] }
        return [address, plain]
    }
}
