import Model
import Platform
import Testing

@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10))) struct AddressBookTests {
    /// The leader before may have had another time of day.
    @Test(arguments: [-3_600, 0, 3_600]) func addressesRestUnderANewLeader(difference: Int) throws {
        var network = Network(id: "app", createdAt: start, name: "app")
        network.ipam.config = [.init(subnet: "10.9.0.0/24", gateway: "10.9.0.1")]
        network.rest(["10.9.0.6/24"], at: start + .seconds(difference))
        var book = AddressBook()
        book.sync(networks: [network], at: .zero)
        book.sync(nodeAddresses: ["n1": "10.9.0.5/24"], networkID: "app", at: .zero)
        let given = try book.allocate("app", for: .service("web"), at: .seconds(29))
        #expect("\(given)" == "10.9.0.7")
    }
}
