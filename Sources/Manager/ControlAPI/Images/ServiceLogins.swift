package import DockerAPI
import HTTP
import Model
import Store

extension ClusterAPI {
    /// The login in a request at the registry of a service's image, for nodes that must pull it themselves.
    func login(of request: HTTPRequest) -> RegistryCredentials? {
        guard let credentials = request.headers["X-Registry-Auth"].flatMap({ RegistryCredentials(headerValue: $0) }),
            !credentials.isEmpty
        else { return nil }
        return credentials
    }
}

extension Transaction {
    /// Keeps a login for the nodes of a service. Without a new one, the former stays.
    mutating func keep(_ login: RegistryCredentials?, of serviceID: String) throws {
        guard let login else { return }
        let value = Array(login.headerValue.utf8)
        // Nodes get it anew after each write.
        guard get(ServiceLogin.self, serviceID)?.credentials.bytes != value else { return }
        try put(ServiceLogin(serviceID: serviceID, credentials: value, at: now))
    }
}

extension Snapshot {
    /// The login that the nodes of a service get for its image.
    package func registryLogin(of serviceID: String) -> RegistryCredentials? {
        get(ServiceLogin.self, serviceID).flatMap {
            RegistryCredentials(headerValue: String(decoding: $0.credentials.bytes, as: UTF8.self))
        }
    }
}
